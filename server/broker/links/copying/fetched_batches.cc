#include "server/broker/links/copying/fetched_batches.h"

#include <algorithm>
#include <limits>
#include <optional>

#include <fmt/format.h>

#include "storage/log/batches/old_message_header.h"
#include "wire/record/batch_builder.h"
#include "wire/record/legacy_batch.h"

namespace muir::server {
namespace {

constexpr std::int64_t kSegmentOffsetsMax = std::numeric_limits<std::int32_t>::max();

struct FetchedHeader : storage::BatchHeader {
  bool is_thinned = false;  // Compaction has removed records of it.
};

std::optional<FetchedHeader> fetched_header(const wire::BatchWalker::Step& step) {
  if (step.frame.offset < Offset{0} || step.frame.offset > kSourceOffsetMax) return std::nullopt;
  if (!step.frame.is_v2()) {
    if (!wire::LegacyBatchView::parse(step.bytes)) return std::nullopt;
    return FetchedHeader{storage::header_of_old_message(step.bytes, step.frame)};
  }
  const auto batch = wire::BatchView::parse(step.bytes);
  if (!batch || batch->last_offset_delta() < 0) return std::nullopt;
  return FetchedHeader{storage::BatchHeader::of(*batch), batch->record_count() <= batch->last_offset_delta()};
}

LinkError malformed_at(Offset offset) {
  return {fmt::format("The source has sent a malformed batch at offset {}.", offset.value), true};
}

void add_to_piece(CopyPiece& piece, const FetchedHeader& header, ByteView bytes) {
  if (piece.bytes.empty()) piece.begin = header.base_offset;
  piece.bytes = {bytes.data() - piece.bytes.size(), piece.bytes.size() + bytes.size()};
  piece.has_gaps |= header.is_thinned || header.base_offset > piece.end;
  piece.end = header.last_offset() + 1;
  piece.highest_epoch = std::max(piece.highest_epoch, header.leader_epoch);
  piece.highest_producer_id = std::max(piece.highest_producer_id, header.producer_id);
  if (!header.is_control()) add_range(piece.data, {header.base_offset.value, piece.end.value});
  if (!header.has_producer_id()) piece.last_plain_offset = header.last_offset();
}

}  // namespace

LinkResult<CopyPiece> take_piece(ByteView& records, Offset from) {
  CopyPiece piece;
  piece.end = from;
  for (std::size_t count = 0; count < CopyPiece::kBatchesMax;) {
    const auto step = wire::BatchWalker(records).next();
    if (step && !*step) break;
    const auto header = step ? fetched_header(**step) : std::nullopt;
    if (!header || (count > 0 && header->base_offset < piece.end)) return malformed_at(piece.end);
    const ByteView bytes = (*step)->bytes;
    const bool fits = piece.bytes.size() + bytes.size() <= CopyPiece::kBytesMax &&
                      header->last_offset() - piece.begin < kSegmentOffsetsMax;
    if (count > 0 && !fits) break;
    records = records.subspan(bytes.size());
    if (header->last_offset() < from) continue;
    add_to_piece(piece, *header, bytes);
    ++count;
  }
  return piece;
}

// The cleaner may have rewritten or removed either batch.
bool contradicts(ByteView fetched, ByteView stored) {
  const auto theirs = wire::BatchWalker(fetched).next();
  const auto ours = wire::BatchWalker(stored).next();
  if (!theirs || !*theirs || !ours || !*ours) return false;
  const auto a = fetched_header(**theirs);
  const auto b = fetched_header(**ours);
  if (!a || !b || a->is_thinned || b->is_thinned || a->base_offset > b->last_offset()) return false;
  return a->base_offset != b->base_offset || a->max_timestamp != b->max_timestamp ||
         (a->attributes == b->attributes && a->crc != b->crc);
}

OwnedBytes empty_batch(Offset begin, Offset end, Epoch epoch) {
  wire::BatchOptions options;
  options.base_offset = begin;
  options.leader_epoch = epoch;
  options.last_offset = std::min(end, begin + kSegmentOffsetsMax) + -1;
  return *wire::BatchBuilder(options).build();
}

}  // namespace muir::server
