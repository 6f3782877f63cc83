#include "storage/log/batches/batch_verifier.h"

#include <algorithm>

#include "storage/log/batches/unprotected_fields.h"

namespace muir::storage {
namespace {

constexpr std::size_t kChunkBytes = std::size_t{256} << 10;

bool differs_from_stored_epoch(const BatchHeader& header, const LeaderEpochs* epochs) {
  if (epochs == nullptr || header.leader_epoch == kNoEpoch) return false;
  return epochs->epoch_for_offset(header.last_offset()).value_or(header.leader_epoch) != header.leader_epoch;
}

// Stored epochs stand in for neighbours in other segments.  The previous batch is expensive to find, so it is asked
// last.
Task<Result<std::optional<Epoch>>> lost_epoch_of(FilePtr file, BatchRange range, ScannedBatch batch) {
  const BatchHeader& header = batch.header;
  const std::optional<Epoch> none;
  const auto next = co_await read_header_at(file, batch.end_position(), range.file_end);
  if (!next) co_return next.error();
  if ((*next ? (*next)->base_offset : range.segment_end_offset) <= header.last_offset()) co_return none;
  const LeaderEpochs& epochs = *range.epochs;
  SurroundingEpochs around{epochs.epoch_for_offset(header.base_offset + -1),
                           epochs.epoch_for_offset(header.last_offset()),
                           *next ? (*next)->leader_epoch : epochs.epoch_for_offset(header.last_offset() + 1)};
  // A follower would diverge from the stored epochs at such a batch again and again, also if it is in order.
  const bool is_next_stored = !*next || !differs_from_stored_epoch(**next, &epochs);
  if (!is_next_stored && !around.contradict(header.leader_epoch)) co_return none;
  const auto previous = co_await header_before(file, batch.position);
  if (!previous) co_return previous.error();
  if (header.base_offset < (*previous ? (*previous)->last_offset() + 1 : range.segment_base_offset)) co_return none;
  if (*previous) around.previous = (*previous)->leader_epoch;
  const bool is_alone = is_next_stored && (!*previous || !differs_from_stored_epoch(**previous, &epochs));
  co_return is_alone || around.contradict(header.leader_epoch) ? around.stored : none;
}

}  // namespace

Task<Result<std::optional<Epoch>>> find_lost_epoch(FilePtr file, BatchRange range) {
  const std::optional<Epoch> none;
  BatchScanner scanner(file, range.begin, range.file_end, BatchScanner::kLookupChunkBytes);
  const auto batch = co_await scanner.next();
  if (!batch && !is_damage(batch.error())) co_return batch.error();
  if (!batch || !*batch || !differs_from_stored_epoch((*batch)->header, range.epochs)) co_return none;
  const auto intact = co_await scanner.check_crc();
  if (!intact && !is_damage(intact.error())) co_return intact.error();
  if (!intact) co_return none;
  co_return co_await lost_epoch_of(file, range, **batch);
}

Task<Result<Verdict>> verify_batches(FilePtr file, BatchRange range) {
  const std::size_t bytes_with_next_header = range.end - range.begin + wire::kBatchHeaderBytes;
  BatchScanner scanner(file, range.begin, range.file_end,
                       std::clamp(bytes_with_next_header, BatchScanner::kLookupChunkBytes, kChunkBytes));
  Verdict verdict{range.begin, false, kNoOffset};
  std::optional<ScannedBatch> last;  // Its own bytes are right; whether its offsets are, the next one shows.
  std::optional<Offset> end_before_last;
  for (;;) {
    const bool is_beyond = scanner.position() >= range.end;
    std::optional<ScannedBatch> next;
    if (scanner.position() < range.file_end) {
      const auto batch = co_await scanner.next();
      if (!batch && !is_damage(batch.error())) co_return batch.error();
      if (batch && *batch) next = **batch;
    }
    const Offset next_base = next ? next->header.base_offset : range.segment_end_offset;
    const bool is_torn = !next && scanner.position() < range.file_end;
    if (last && !is_torn && next_base <= last->header.last_offset()) {
      if (!end_before_last) {
        const auto before = co_await header_before(file, last->position);
        if (!before) co_return before.error();
        end_before_last = *before ? (*before)->last_offset() + 1 : range.segment_base_offset;
      }
      verdict.bad_offset = next_base;
      if (last->header.base_offset == *end_before_last) verdict.good_end = last->end_position();
      if (last->header.base_offset != *end_before_last) verdict.bad_offset = last->header.base_offset;
      verdict.is_whole = verdict.good_end >= range.end;
      co_return verdict;
    }
    if (last) verdict.good_end = last->end_position();
    verdict.is_whole = verdict.good_end >= range.end;
    if (is_beyond || verdict.is_whole) co_return verdict;
    if (!next) co_return verdict;
    verdict.bad_offset = next->header.base_offset;
    if (next->header.last_offset() < next->header.base_offset) co_return verdict;
    if (!last && next->header.base_offset < range.first_offset_min) co_return verdict;
    const auto intact = co_await scanner.check_crc();
    if (!intact && !is_damage(intact.error())) co_return intact.error();
    if (!intact) co_return verdict;
    if (differs_from_stored_epoch(next->header, range.epochs)) {
      const auto lost = co_await lost_epoch_of(file, range, *next);
      if (!lost) co_return lost.error();
      if (*lost) co_return verdict;
    }
    verdict.bad_offset = kNoOffset;
    if (last) end_before_last = last->header.last_offset() + 1;
    last = next;
  }
}

}  // namespace muir::storage
