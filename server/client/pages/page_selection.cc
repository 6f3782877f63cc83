#include "server/client/pages/page_selection.h"

#include <algorithm>
#include <list>
#include <set>

namespace muir::server {
namespace {

constexpr std::int64_t kFirstWindow = 4, kWindowMax = std::int64_t{1} << 61;

// Merges the partitions from one end.  It reads a few records of each, and more only where the page takes them all.
class PartitionMerge {
 public:
  PartitionMerge(RangeReader& reader, bool takes_newest, const PageLimits& limits, RangeReader::Deadline deadline)
      : reader_(reader), takes_newest_(takes_newest), limits_(limits), deadline_(deadline) {}

  PageSelection select(const OffsetSpans& spans) {
    std::vector<std::int32_t> changed;
    for (const auto& [index, span] : spans) {
      lanes_[index].unread = span;
      changed.push_back(index);
    }
    std::size_t bytes = 0;
    for (std::int64_t count = 0; count < limits_.records_max && bytes < limits_.bytes_max; ++count) {
      find_heads(changed);
      if (heads_.empty()) break;
      const std::int32_t index =
          heads_.extract(takes_newest_ ? std::prev(heads_.end()) : heads_.begin()).value().second;
      const Stamp taken = lanes_[index].stamps.front();
      lanes_[index].stamps.pop_front();
      OffsetSpan& span = page_.selected.emplace(index, OffsetSpan{taken.offset, 0}).first->second;
      span = {std::min(span.begin, taken.offset), std::max(span.end, taken.offset + 1)};
      bytes += taken.bytes;
      changed = {index};
    }
    for (const auto& [index, lane] : lanes_) page_.rest[index] = rest_of(lane);
    return std::move(page_);
  }

 private:
  struct Stamp {
    std::int64_t offset;
    std::int64_t timestamp;
    std::size_t bytes;
  };

  struct Lane {
    std::list<Stamp> stamps;  // In the order in which the page takes them.
    OffsetSpan unread;
    std::int64_t window = kFirstWindow;  // The next read has so many offsets backwards, or records forwards.
  };

  OffsetSpan rest_of(const Lane& lane) const {
    if (lane.stamps.empty()) return lane.unread;
    const std::int64_t next = lane.stamps.front().offset;
    return takes_newest_ ? OffsetSpan{lane.unread.begin, next + 1} : OffsetSpan{next, lane.unread.end};
  }

  void find_heads(const std::vector<std::int32_t>& partitions) {
    while (page_.is_exact) {
      OffsetSpans windows;
      for (const std::int32_t index : partitions) {
        const Lane& lane = lanes_[index];
        if (!lane.stamps.empty() || lane.unread.is_empty() || reader_.problems().contains(index)) continue;
        windows[index] = lane.unread;
        if (takes_newest_) windows[index].begin = std::max(lane.unread.begin, lane.unread.end - lane.window);
      }
      if (windows.empty()) break;
      read_windows(windows);
    }
    for (const std::int32_t index : partitions)
      if (const Lane& lane = lanes_[index]; !lane.stamps.empty()) heads_.emplace(lane.stamps.front().timestamp, index);
  }

  void read_windows(const OffsetSpans& windows) {
    OffsetSpans left = windows;
    page_.is_exact = reader_.read(left, deadline_, std::bind_front(&PartitionMerge::add_stamp, this));
    for (const auto& [index, window] : windows) {
      Lane& lane = lanes_[index];
      lane.window = std::min(2 * lane.window, kWindowMax);
      if (!takes_newest_)
        lane.unread = left[index];
      else if (!left[index].is_empty())
        lane.stamps.clear();  // Newer records were not read.
      else
        lane.unread.end = std::ssize(lane.stamps) == limits_.records_max ? lane.stamps.back().offset : window.begin;
    }
  }

  RangeReader::Next add_stamp(std::int32_t index, const wire::RecordView& record) {
    Lane& lane = lanes_[index];
    lane.stamps.insert(takes_newest_ ? lane.stamps.begin() : lane.stamps.end(),
                       Stamp{record.offset.value, record.timestamp, limits_.bytes_of(record)});
    if (takes_newest_ && std::ssize(lane.stamps) > limits_.records_max) lane.stamps.pop_back();
    return takes_newest_ || std::ssize(lane.stamps) < lane.window ? RangeReader::Next::record
                                                                  : RangeReader::Next::partition;
  }

  RangeReader& reader_;
  bool takes_newest_;
  PageLimits limits_;
  RangeReader::Deadline deadline_;
  std::map<std::int32_t, Lane> lanes_;
  std::set<std::pair<std::int64_t, std::int32_t>> heads_;  // The first timestamp of each lane, and its partition.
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

PageSelection select_page(RangeReader& reader, const OffsetSpans& spans, bool takes_newest, const PageLimits& limits,
                          RangeReader::Deadline deadline) {
  return PartitionMerge(reader, takes_newest, limits, deadline).select(spans);
}

}  // namespace muir::server
