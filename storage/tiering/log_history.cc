#include "storage/tiering/log_history.h"

#include <algorithm>
#include <iterator>
#include <limits>

namespace muir::storage {
namespace {

// Returns the epoch of `offset`, and where the next one begins.  `epochs` is not empty.
EpochEndOffset epoch_at(const std::vector<EpochEntry>& epochs, Offset offset) {
  const auto next = std::ranges::upper_bound(epochs.begin() + 1, epochs.end(), offset, {}, &EpochEntry::start_offset);
  const Offset no_end{std::numeric_limits<std::int64_t>::max()};
  return {std::prev(next)->epoch, next == epochs.end() ? no_end : next->start_offset};
}

// Returns the segment with the record before `first`.  Among several histories, the newest one that could precede it.
const RemoteSegment* segment_before(const RemoteSegments& segments, EpochEntry first) {
  const Offset offset = first.start_offset + -1;
  const RemoteSegment* best = nullptr;
  for (const RemoteSegment* const segment : segments.containing(offset)) {
    const Epoch epoch = epoch_at(segment->epochs, offset).epoch;
    const bool has_first =
        offset < segment->last_offset && epoch_at(segment->epochs, first.start_offset).epoch == first.epoch;
    if (has_first) return segment;
    if (epoch <= first.epoch && (best == nullptr || epoch_at(best->epochs, offset).epoch < epoch)) best = segment;
  }
  return best;
}

// Makes `segment` the `first` piece if it is remote, reaches `from`, and begins earlier.
void keep_earliest(const RemoteSegment& segment, const LogHistory& history, Offset from,
                   std::optional<RemotePiece>& first) {
  if (segment.start_offset >= (first ? first->segment->start_offset : history.local_start)) return;
  if (const auto end = history.common_end(segment); end && from < *end) first = RemotePiece{&segment, *end};
}

}  // namespace

std::optional<Offset> LogHistory::common_end(const RemoteSegment& segment) const {
  if (segment.state != RemoteState::copy_finished || epochs.empty()) return std::nullopt;
  // Below the first epoch of either list, its owner had already deleted the records, or they have no epoch.
  const Offset end = std::min(segment.end_offset(), log_end);
  const Offset first_known = std::max(segment.epochs.front().start_offset, epochs.front().start_offset);
  const Offset start = std::max({segment.start_offset, log_start, std::min(first_known, segment.last_offset)});
  Offset reached = start;
  while (reached < end) {
    const EpochEndOffset theirs = epoch_at(segment.epochs, reached);
    const EpochEndOffset ours = epoch_at(epochs, reached);
    if (theirs.epoch != ours.epoch) break;
    reached = std::min({theirs.end_offset, ours.end_offset, end});
  }
  return start < reached ? std::optional(reached) : std::nullopt;
}

std::vector<EpochEntry> LogHistory::epochs_between(Offset start, Offset end) const {
  const Offset first = std::clamp(log_start, start, end + -1);
  std::vector<EpochEntry> between{{epoch_at(epochs, first).epoch, first}};
  for (const EpochEntry& entry : epochs)
    if (between.front().epoch < entry.epoch && entry.start_offset < end) between.push_back(entry);
  return between;
}

std::optional<RemotePiece> piece_at(const RemoteSegments& segments, const LogHistory& history, Offset offset) {
  // Without overlaps this is the right one, and no search is needed.
  if (const auto later = segments.reaching(offset); !later.empty()) {
    const RemoteSegment& first = later.front();
    if (first.start_offset <= offset && history.has(first)) return RemotePiece{&first, first.end_offset()};
  }
  std::optional<RemotePiece> part;
  for (const RemoteSegment* const segment : segments.containing(offset)) {
    const auto end = history.common_end(*segment);
    if (end == segment->end_offset()) return RemotePiece{segment, *end};
    if (end && offset < *end) part = RemotePiece{segment, *end};
  }
  return part;
}

std::optional<RemotePiece> piece_by_time(const RemoteSegments& segments, const LogHistory& history, Offset from,
                                         std::int64_t timestamp) {
  std::optional<RemotePiece> first;
  for (const RemoteSegment& segment : segments.reaching(from)) {
    if (segments.is_far_after(segment, first ? first->segment->start_offset : history.local_start)) break;
    if (segment.max_timestamp_ms >= timestamp) keep_earliest(segment, history, from, first);
  }
  return first;
}

std::optional<RemotePiece> next_piece_with_aborts(const RemoteSegments& segments, const LogHistory& history,
                                                  Offset from) {
  std::optional<RemotePiece> first;
  for (const RemoteSegment* const segment : segments.with_aborts(from)) {
    if (segments.is_far_after(*segment, first ? first->segment->start_offset : history.local_start)) break;
    keep_earliest(*segment, history, from, first);
  }
  return first;
}

Offset uploaded_end_of(const RemoteSegments& segments, const LogHistory& history) {
  Offset reached = history.local_start;
  for (;;) {
    const auto piece = piece_at(segments, history, reached);
    if (!piece || piece->end != piece->segment->end_offset()) break;
    reached = piece->end;
  }
  return history.log_start < reached && piece_at(segments, history, reached + -1) ? reached : Offset{0};
}

bool complete_epochs(const RemoteSegments& segments, LogHistory& history) {
  std::vector<EpochEntry>& epochs = history.epochs;
  const EpochEntry none{Epoch{std::numeric_limits<std::int32_t>::max()}, history.local_start};
  EpochEntry first = epochs.empty() ? none : epochs.front();
  for (bool has_added = false;;) {
    if (std::min(first.start_offset, history.local_start) <= history.log_start) return has_added;
    const RemoteSegment* const segment = segment_before(segments, first);
    if (segment == nullptr) return has_added;
    const auto end = std::ranges::lower_bound(segment->epochs, first.start_offset, {}, &EpochEntry::start_offset);
    if (end == segment->epochs.begin()) {
      if (end->epoch != first.epoch) return has_added;
      first.start_offset = segment->start_offset;  // A crash has undone the deletion of its first records.
      continue;
    }
    if (!epochs.empty() && std::prev(end)->epoch == first.epoch) epochs.erase(epochs.begin());
    epochs.insert(epochs.begin(), segment->epochs.begin(), end);
    first = epochs.front();
    has_added = true;
  }
}

}  // namespace muir::storage
