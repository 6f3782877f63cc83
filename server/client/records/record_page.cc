#include "server/client/records/record_page.h"

#include <algorithm>

#include "server/client/records/topic_reader.h"

namespace muir::server {
namespace {

// These limits are lower than those of `muir consume`, because a page may be read inside a broker.
constexpr std::int32_t kResponseBytesMax = 4 << 20;
constexpr std::size_t kDecompressedBytesMax = std::size_t{32} << 20;

struct Range {
  std::int64_t position = 0;
  std::int64_t end = 0;
  std::int64_t records_left = 0;

  bool wants_records() const { return records_left > 0 && position < end; }
};
using Ranges = std::map<std::int32_t, Range>;

// Returns the part of each log from the start or the cursor to the end.
ClientResult<Ranges> find_ranges(TopicReader& reader, const PageRequest& request) {
  using enum OffsetChoice::Kind;
  const auto begins = reader.find_offsets(request.partitions, {beginning, 0});
  if (!begins) return begins.error();
  const auto starts = request.start.kind == beginning ? begins : reader.find_offsets(request.partitions, request.start);
  if (!starts) return starts.error();
  const auto ends = reader.find_offsets(request.partitions, {end, 0});
  if (!ends) return ends.error();
  Ranges ranges;
  for (const std::int32_t index : request.partitions) {
    const std::int64_t start = (request.cursor.contains(index) ? request.cursor : *starts).at(index);
    ranges[index] = {std::min(std::max(start, begins->at(index)), ends->at(index)), ends->at(index)};
  }
  return ranges;
}

// Gives each range its number of records.  Returns PageEnd::skipped.
std::int64_t limit_ranges(const PageRequest& request, Ranges& ranges) {
  ByPartition available;
  for (const auto& [index, range] : ranges) available[index] = range.end - range.position;
  std::int64_t skipped = 0;
  for (const auto& [index, share] : even_shares(available, request.records_max)) {
    Range& range = ranges[index];
    range.records_left = share;
    if (!request.prefers_newest) continue;
    if (request.cursor.contains(index)) skipped += available[index] - share;
    range.position = range.end - share;
  }
  return skipped;
}

// Fetches once for the ranges that want records.  Returns whether another fetch may add some.
ClientResult<bool> fetch_ranges(TopicReader& reader, Ranges& ranges, const PageConsumer& consume) {
  ByPartition wanted;
  for (const auto& [index, range] : ranges)
    if (range.wants_records()) wanted[index] = range.position;
  if (wanted.empty()) return false;
  reader.assign(wanted);
  auto has_room = reader.poll([&](std::int32_t index, const wire::RecordView& record) {
    Range& range = ranges[index];
    if (!range.wants_records()) return true;
    if (!consume(index, record)) return false;
    range.position = record.offset.value + 1;
    --range.records_left;
    return true;
  });
  if (!has_room || !*has_room) return has_room;
  // The reader has also passed transaction markers and aborted records.
  for (const auto& [index, position] : reader.positions())
    if (Range& range = ranges[index]; range.wants_records()) range.position = std::min(position, range.end);
  return true;
}

}  // namespace

ByPartition even_shares(const ByPartition& available, std::int64_t total) {
  std::vector<std::pair<std::int64_t, std::int32_t>> ascending;
  ascending.reserve(available.size());
  for (const auto& [index, count] : available) ascending.emplace_back(count, index);
  std::ranges::sort(ascending);
  ByPartition shares;
  std::int64_t partitions_left = std::ssize(ascending);
  for (const auto& [count, index] : ascending) total -= shares[index] = std::min(count, total / partitions_left--);
  return shares;
}

ClientResult<PageEnd> read_page(TopicClient& topic, const PageRequest& request, const PageConsumer& consume) {
  TopicReader reader(topic, {.response_bytes_max = kResponseBytesMax, .decompressed_bytes_max = kDecompressedBytesMax});
  auto ranges = find_ranges(reader, request);
  if (!ranges) return ranges.error();
  PageEnd page{.skipped = limit_ranges(request, *ranges)};
  for (;;) {
    const auto may_continue = fetch_ranges(reader, *ranges, consume);
    if (!may_continue) return may_continue.error();
    if (!*may_continue || !topic.may_retry()) break;
  }
  for (const auto& [index, range] : *ranges) {
    page.cursor[index] = range.position;
    page.has_more |= range.position < range.end;
  }
  return page;
}

}  // namespace muir::server
