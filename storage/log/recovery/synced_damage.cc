#include "storage/log/recovery/synced_damage.h"

#include <algorithm>

#include "storage/log/batches/unprotected_fields.h"

namespace muir::storage {
namespace {

// The value of a record can look like many batches.
constexpr int kCandidatesMax = 64;

using FoundBatch = std::optional<ScannedBatch>;

// Searches an intact batch whose base offset is in (begin, synced_end].
struct IntactBatchSearch {
  bool is_in_range(Offset offset) const { return begin < offset && offset <= synced_end; }

  Task<Result<FoundBatch>> at(std::uint32_t position) const {
    BatchScanner scanner(file, position, file_end, BatchScanner::kLookupChunkBytes);
    const auto batch = co_await scanner.next();
    if (!batch && !is_damage(batch.error())) co_return batch.error();
    if (!batch || !*batch || !is_in_range((*batch)->header.base_offset)) co_return FoundBatch();
    const auto intact = co_await scanner.check_crc();
    if (!intact && !is_damage(intact.error())) co_return intact.error();
    co_return intact ? *batch : FoundBatch();
  }

  // The CRC does not cover the base offset, and nothing before `batch` confirms it.  Returns whether the next batch
  // contradicts it, and is itself confirmed by what follows.
  Task<Result<bool>> is_misplaced(ScannedBatch batch) const {
    const auto next = co_await read_header_at(file, batch.end_position(), file_end);
    if (!next) co_return next.error();
    if (!*next) co_return false;
    const BatchHeader& header = batch.header;
    const bool is_lowered = std::max(header.last_offset() + 1, skips_end) < (*next)->base_offset;
    if (!is_lowered && !has_raised_base_offset(header, begin, (*next)->base_offset)) co_return false;
    const auto third = co_await read_header_at(file, batch.end_position() + (*next)->size_bytes, file_end);
    if (!third) co_return third.error();
    co_return (*next)->last_offset() + 1 == (*third ? (*third)->base_offset : synced_end);
  }

  Task<Result<FoundBatch>> from(std::uint32_t position) const {
    OwnedBytes chunk(BatchScanner::kSequentialChunkBytes);
    for (int candidates = 0; position + wire::kBatchHeaderBytes <= file_end;) {
      const auto size = co_await file->read(position, chunk);
      if (!size) co_return size.error();
      if (*size < wire::kBatchHeaderBytes) break;
      for (std::size_t i = 0; i + wire::kBatchHeaderBytes <= *size; ++i, ++position) {
        if (chunk[i + wire::kBatchMagicAt] != std::byte{2}) continue;
        if (!is_in_range(Offset{load_big_endian<std::int64_t>(&chunk[i])})) continue;
        const auto found = co_await at(position);
        if (!found) co_return found;
        if (*found) {
          const auto is_wrong = co_await is_misplaced(**found);
          if (!is_wrong) co_return is_wrong.error();
          if (!*is_wrong) co_return found;
        }
        if (++candidates == kCandidatesMax) co_return FoundBatch();
      }
    }
    co_return FoundBatch();
  }

  FilePtr file;
  std::uint32_t file_end = 0;
  Offset begin;
  Offset synced_end;
  Offset skips_end;
};

bool has_open_transaction(const ProducerEntry* producer) {
  return producer != nullptr && producer->current_txn_first_offset.has_value();
}

}  // namespace

bool SyncedDamage::has_usable_header(const ProducerState& producers) const {
  if (!header || header->is_control()) return false;
  if (!header->has_producer_id()) return !header->is_transactional() && header->base_sequence == wire::kNoSequence;
  const ProducerEntry* const known = producers.find(header->producer_id);
  if (known == nullptr || known->producer_epoch != header->producer_epoch) return false;
  if (header->base_sequence != wire::increment_sequence(known->last_sequence(), 1)) return false;
  return has_open_transaction(known) || (!header->is_transactional() && known->coordinator_epoch < 0);
}

bool SyncedDamage::may_end_transaction_of(ProducerId producer, const ProducerState& producers) const {
  if (!header) return true;
  if (!header->is_control() && header->base_sequence != wire::kNoSequence) return false;
  return header->producer_id == producer || !has_open_transaction(producers.find(header->producer_id));
}

Task<Result<std::optional<SyncedDamage>>> find_end_of_damage(FilePtr file, std::uint32_t position,
                                                             std::uint32_t file_end, Offset begin, Offset synced_end,
                                                             Offset skips_end) {
  const IntactBatchSearch search{file, file_end, begin, synced_end, skips_end};
  const auto claimed = co_await read_header_at(file, position, file_end);
  if (!claimed) co_return claimed.error();
  if (const std::optional<BatchHeader>& header = *claimed) {
    const auto next = co_await search.at(position + header->size_bytes);
    if (!next) co_return next.error();
    if (*next && header->base_offset == begin && header->last_offset() + 1 == (*next)->header.base_offset)
      co_return std::optional(SyncedDamage{header, **next});
  }
  const auto next = co_await search.from(position + 1);
  if (!next) co_return next.error();
  co_return *next ? std::optional(SyncedDamage{std::nullopt, **next}) : std::nullopt;
}

}  // namespace muir::storage
