#include "server/client/pages/topic_range.h"

#include <algorithm>

namespace muir::server {
namespace {

std::int64_t chosen_offset(OffsetChoice choice, OffsetSpan log) {
  using Kind = OffsetChoice::Kind;
  if (choice.kind == Kind::beginning) return log.begin;
  if (choice.kind == Kind::offset) return choice.value;
  return choice.kind == Kind::before_end ? log.end - choice.value : log.end;
}

ByPartition find_bound(RangeReader& reader, const OffsetSpans& logs, const RangeBound& bound) {
  ByPartition offsets = bound.cursor;
  std::vector<std::int32_t> by_time;
  for (const auto& [index, log] : logs) {
    const bool is_new = offsets.emplace(index, chosen_offset(bound.choice, log)).second;
    if (is_new && bound.choice.kind == OffsetChoice::Kind::timestamp && !log.is_empty()) by_time.push_back(index);
  }
  // A broker also finds nothing if the first record of that time is deleted and its segment is still there.
  std::vector<std::int32_t> doubtful;
  for (const auto& [index, offset] : reader.list_offsets(by_time, bound.choice.value, true)) {
    if (offset >= 0) offsets[index] = offset;
    if (offset < 0 && logs.at(index).begin > 0) doubtful.push_back(index);
  }
  for (const auto& [index, largest] : reader.list_offsets(doubtful, RangeReader::kLargestTimestamp, true))
    if (largest >= bound.choice.value) offsets[index] = logs.at(index).begin;
  return offsets;
}

}  // namespace

OffsetSpans find_spans(RangeReader& reader, const std::vector<std::int32_t>& partitions, const RangeBound& from,
                       const RangeBound& until) {
  const ByPartition starts = reader.list_offsets(partitions, operations::kEarliestTimestamp);
  OffsetSpans spans;
  for (const auto& [index, offset] : reader.list_offsets(partitions, operations::kLatestTimestamp)) {
    const std::int64_t end = std::max<std::int64_t>(offset, 0);
    spans[index] = {std::clamp<std::int64_t>(starts.at(index), 0, end), end};
  }
  const ByPartition begins = find_bound(reader, spans, from), ends = find_bound(reader, spans, until);
  for (auto& [index, span] : spans) {
    span.begin = std::clamp(begins.at(index), span.begin, span.end);
    span.end = std::clamp(ends.at(index), span.begin, span.end);
  }
  std::erase_if(spans, [&](const auto& entry) { return reader.problems().contains(entry.first); });
  return spans;
}

}  // namespace muir::server
