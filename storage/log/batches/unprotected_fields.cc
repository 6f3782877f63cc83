#include "storage/log/batches/unprotected_fields.h"

#include <array>

namespace muir::storage {

Task<Result<std::optional<BatchHeader>>> read_header_at(FilePtr file, std::uint32_t position, std::uint32_t file_end) {
  BatchScanner scanner(std::move(file), position, file_end, wire::kBatchHeaderBytes);
  const auto batch = co_await scanner.next();
  if (!batch && !is_damage(batch.error())) co_return batch.error();
  if (!batch || !*batch) co_return std::optional<BatchHeader>();
  co_return std::optional((*batch)->header);
}

Task<Result<std::optional<BatchHeader>>> header_before(FilePtr file, std::uint32_t position) {
  BatchScanner scanner(file, 0, position, BatchScanner::kLookupChunkBytes);
  std::optional<BatchHeader> header;
  for (;;) {
    const auto batch = co_await scanner.next();
    if (!batch && is_damage(batch.error())) co_return std::optional<BatchHeader>();
    if (!batch) co_return batch.error();
    if (!*batch) co_return header;
    header = (*batch)->header;
  }
}

bool has_raised_base_offset(const BatchHeader& batch, Offset previous_end, Offset next_base) {
  return previous_end + (batch.last_offset() - batch.base_offset) < next_base && next_base <= batch.last_offset();
}

// Messages of the formats before Kafka 0.11 have no epoch, and can stand between batches that have one.
bool SurroundingEpochs::contradict(Epoch epoch) const {
  const auto is_in_order = [this](Epoch one) {
    return previous.value_or(kNoEpoch) <= one && one <= next.value_or(one);
  };
  return epoch != kNoEpoch && stored && is_in_order(*stored) && !is_in_order(epoch);
}

Task<Result<void>> overwrite_leader_epoch(FilePtr file, std::uint32_t position, Epoch epoch) {
  std::array<std::byte, sizeof(epoch.value)> field{};
  store_big_endian(field.data(), epoch.value);
  const ByteView bytes = field;
  const std::span<const ByteView> parts(&bytes, 1);
  const auto written = co_await file->write(position + wire::kBatchMagicAt - field.size(), parts);
  if (!written) co_return written;
  co_return co_await file->sync_data();
}

}  // namespace muir::storage
