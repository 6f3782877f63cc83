#include "server/client/pages/page_selection.h"

#include <algorithm>
#include <list>

namespace muir::server {
namespace {

using std::chrono::steady_clock;
using Next = RangeReader::Next;

constexpr std::int64_t kFirstWindow = 4, kWindowMax = std::int64_t{1} << 61;

// Merges the partitions from one end.  It finds a few wanted records of each, and more only where the page takes them
// all.  A partition without a wanted record is read only until it has passed the time of the page's next record.
class PartitionMerge {
 public:
  PartitionMerge(RangeReader& reader, const OffsetSpans& spans, const PageRequest& request)
      : reader_(reader), request_(request), takes_newest_(request.takes_newest) {
    for (const auto& [index, span] : spans) lanes_[index] = {.unread = span, .size = span.end - span.begin};
  }

  PageSelection select() {
    std::size_t bytes = 0;
    for (std::int64_t count = 0; count < request_.limits.records_max && bytes < request_.limits.bytes_max; ++count) {
      if (!find_head()) break;
      const std::int32_t index = takes_newest_ ? ~head_->second : head_->second;
      std::list<Stamp>& stamps = lanes_[index].stamps;
      page_.offsets[index].insert(stamps.front().offset);
      bytes += stamps.front().bytes;
      stamps.pop_front();
    }
    for (const auto& [index, lane] : lanes_) {
      page_.rest[index] = rest_of(lane);
      const RecordAmount covered = lane.stamps.empty() ? lane.read : lane.stamps.front().read_before;
      page_.covered = {page_.covered.records + covered.records, page_.covered.bytes + covered.bytes};
    }
    return std::move(page_);
  }

 private:
  using Rank = std::pair<std::int64_t, std::int32_t>;  // The page takes the lowest first.

  struct Stamp {
    std::int64_t offset;
    Rank rank;
    std::size_t bytes;
    RecordAmount read_before;
  };

  struct Lane {
    std::list<Stamp> stamps;  // The wanted records, in the order in which the page takes them.
    OffsetSpan unread;
    std::int64_t size = 0;               // The number of offsets in the span at the start.
    std::int64_t window = kFirstWindow;  // The next read has so many offsets backwards, or wanted records forwards.
    std::optional<Rank> reached;         // The rank of the last record that was read forwards.
    RecordAmount read;
  };

  OffsetSpan rest_of(const Lane& lane) const {
    if (lane.stamps.empty()) return lane.unread;
    const std::int64_t next = lane.stamps.front().offset;
    return takes_newest_ ? OffsetSpan{lane.unread.begin, next + 1} : OffsetSpan{next, lane.unread.end};
  }

  bool has_advanced() const {
    return std::ranges::any_of(lanes_, [this](const auto& entry) {
      const OffsetSpan rest = rest_of(entry.second);
      return rest.end - rest.begin < entry.second.size;
    });
  }

  // Returns whether the lane may have a wanted record that comes before the head.
  bool is_behind(const Lane& lane) const { return lane.stamps.empty() && (!head_ || lane.reached <= head_); }

  void compare_with_head(const Lane& lane) {
    if (!lane.stamps.empty() && (!head_ || lane.stamps.front().rank < *head_)) head_ = lane.stamps.front().rank;
  }

  // Returns false if the page ends here.
  bool find_head() {
    for (;;) {
      head_.reset();
      for (const auto& [index, lane] : lanes_) compare_with_head(lane);
      OffsetSpans windows;
      for (const auto& [index, lane] : lanes_) {
        if (!is_behind(lane) || lane.unread.is_empty() || reader_.problems().contains(index)) continue;
        windows[index] = lane.unread;
        if (takes_newest_) windows[index].begin = std::max(lane.unread.begin, lane.unread.end - lane.window);
      }
      if (windows.empty() || !page_.is_exact) return head_.has_value();
      if (steady_clock::now() < step_end_)
        read_windows(windows);
      else if (step_end_ < deadline_ && has_advanced())
        return false;
      else if (step_end_ < deadline_)
        step_end_ = std::min(step_end_ + request_.step, deadline_);
      else
        page_.is_exact = false;
    }
  }

  void read_windows(const OffsetSpans& windows) {
    OffsetSpans left = windows;
    reader_.read(left, step_end_, std::bind_front(&PartitionMerge::visit, this));
    for (const auto& [index, window] : windows) {
      Lane& lane = lanes_[index];
      if (!takes_newest_)
        lane.unread = left[index];
      else if (!left[index].is_empty())
        lane.stamps.clear();  // Newer records were not read.
      else
        lane.unread.end = is_full(lane) ? lane.stamps.back().offset : window.begin;
      if (!takes_newest_ || left[index].is_empty()) lane.window = std::min(2 * lane.window, kWindowMax);
    }
  }

  bool is_full(const Lane& lane) const { return std::ssize(lane.stamps) == request_.limits.records_max; }

  Next visit(std::int32_t index, const wire::RecordView& record) {
    Lane& lane = lanes_[index];
    const Rank rank = takes_newest_ ? Rank(~record.timestamp, ~index) : Rank(record.timestamp, index);
    if (request_.is_wanted(record)) {
      if (is_full(lane)) lane.stamps.pop_back();
      lane.stamps.insert(takes_newest_ ? lane.stamps.begin() : lane.stamps.end(),
                         Stamp{record.offset.value, rank, request_.limits.bytes_of(record), lane.read});
    }
    lane.read = {lane.read.records + 1, lane.read.bytes + record.size_bytes};
    if (takes_newest_) return Next::record;
    lane.reached = rank;
    compare_with_head(lane);
    if (is_full(lane) || std::ssize(lane.stamps) == lane.window) return Next::partition;
    return is_behind(lane) ? Next::record : Next::fetched;
  }

  RangeReader& reader_;
  const PageRequest& request_;
  bool takes_newest_;
  RangeReader::Deadline step_end_ = steady_clock::now() + request_.step;
  RangeReader::Deadline deadline_ = step_end_ - request_.step + request_.time_max;
  std::map<std::int32_t, Lane> lanes_;
  std::optional<Rank> head_;  // The lowest rank among the first stamps of the lanes.
  PageSelection page_;
};

}  // namespace

std::size_t PageLimits::bytes_of(const wire::RecordView& record) const {
  std::size_t bytes = 0;
  for (const ByteView part :
       {record.key.value_or(ByteView()), record.value.value_or(ByteView()), record.headers.bytes()})
    bytes += std::min(part.size(), field_bytes_max);
  return bytes;
}

PageSelection select_page(RangeReader& reader, const OffsetSpans& spans, const PageRequest& request) {
  return PartitionMerge(reader, spans, request).select();
}

// Each round begins at the next selected offset, because the matches of a search can be far apart.
void read_selection(RangeReader& reader, PageSelection& selection, RangeReader::Deadline deadline,
                    const std::function<void(std::int32_t, const wire::RecordView&)>& add) {
  for (bool is_in_time = true;;) {
    OffsetSpans spans;
    for (const auto& [index, offsets] : selection.offsets)
      if (!offsets.empty() && !reader.problems().contains(index))
        spans[index] = {*offsets.begin(), *offsets.rbegin() + 1};
    if (spans.empty()) return;
    if (!is_in_time) break;
    is_in_time = reader.read(spans, deadline, [&](std::int32_t index, const wire::RecordView& record) {
      if (selection.offsets[index].contains(record.offset.value)) add(index, record);
      return Next::fetched;
    });
    for (const auto& [index, span] : spans)
      std::erase_if(selection.offsets[index], [&span](std::int64_t offset) { return offset < span.begin; });
  }
  selection.is_exact = false;
}

}  // namespace muir::server
