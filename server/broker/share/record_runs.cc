#include "server/broker/share/record_runs.h"

#include <iterator>
#include <utility>

#include "wire/base/check.h"

namespace muir::server {

const RecordRun* RecordRuns::at_or_after(Offset offset) const {
  const auto found = first_ending_after(offset);
  return found == runs_.end() ? nullptr : &found->second;
}

const RecordRun* RecordRuns::at_or_before(Offset offset) const {
  const auto next = runs_.upper_bound(offset);
  return next == runs_.begin() ? nullptr : &std::prev(next)->second;
}

RecordRuns::Span<RecordRuns::Map::const_iterator> RecordRuns::overlapping(OffsetRange range) const {
  if (range.size() <= 0) return {runs_.end(), runs_.end()};
  return {first_ending_after(range.first), runs_.lower_bound(range.end)};
}

RecordRuns::Span<RecordRuns::Map::iterator> RecordRuns::cut(OffsetRange range) {
  if (range.size() <= 0) return {runs_.end(), runs_.end()};
  const auto from = split_at(range.first);
  return {from, split_at(range.end)};
}

void RecordRuns::add(RecordRun run) {
  const RecordRun* const next = at_or_after(run.offsets.first);
  CHECK(run.offsets.size() > 0 && (next == nullptr || next->offsets.first >= run.offsets.end));
  const Offset first = run.offsets.first;
  runs_.emplace(first, std::move(run));
}

void RecordRuns::remove_below(Offset offset) {
  const auto kept = split_at(offset);
  runs_.erase(runs_.begin(), kept);
}

RecordRuns::Map::const_iterator RecordRuns::first_ending_after(Offset offset) const {
  const auto next = runs_.upper_bound(offset);
  return next != runs_.begin() && std::prev(next)->second.offsets.end > offset ? std::prev(next) : next;
}

// Returns the first run at or after `offset`.
RecordRuns::Map::iterator RecordRuns::split_at(Offset offset) {
  const auto next = runs_.lower_bound(offset);
  if (next == runs_.begin()) return next;
  RecordRun& head = std::prev(next)->second;
  if (head.offsets.end <= offset) return next;
  RecordRun tail = head;
  head.offsets.end = offset;
  tail.offsets.first = offset;
  return runs_.emplace_hint(next, offset, std::move(tail));
}

}  // namespace muir::server
