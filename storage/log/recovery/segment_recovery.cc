#include "storage/log/recovery/segment_recovery.h"

#include <algorithm>

#include "storage/log/batches/unprotected_fields.h"
#include "storage/log/recovery/synced_damage.h"

namespace muir::storage {
namespace {

// A batch whose offsets contradict themselves or what came before cannot be indexed; Kafka's recovery gives up the same
// way, on whole segments.
bool is_in_order(const BatchHeader& header, Offset end_before) {
  return header.base_offset >= end_before && header.last_offset() >= header.base_offset;
}

void note_epoch(const BatchHeader& header, LeaderEpochs& epochs) {
  if (header.leader_epoch.value < 0) return;
  if (!epochs.latest_epoch() || header.leader_epoch > *epochs.latest_epoch())
    epochs.assign(header.leader_epoch, header.base_offset);
}

// After a crash the file may still have epochs that the log had removed before it got this batch.
void remove_contradicted_epochs(const BatchHeader& header, LeaderEpochs& epochs) {
  const auto stored = epochs.epoch_for_offset(header.last_offset());
  if (header.leader_epoch.value >= 0 && stored && *stored != header.leader_epoch)
    epochs.truncate_from_end(header.base_offset);
}

// The marker of a control batch; nothing for any other.
Task<Result<std::optional<EndTxnMarker>>> marker_of(BatchScanner& scanner, const BatchHeader& header) {
  if (!header.is_control()) co_return std::optional<EndTxnMarker>{};
  const auto bytes = co_await scanner.bytes();
  if (!bytes) co_return bytes.error();
  const auto batch = wire::BatchView::parse(*bytes);
  if (!batch) co_return std::optional<EndTxnMarker>{};
  co_return EndTxnMarker::of(*batch);
}

// Fails with corrupt_index when the index cannot take what a damaged log claims.
Result<void> note_producer(Segment& segment, ProducerState& producers, const BatchHeader& header,
                           const std::optional<EndTxnMarker>& marker) {
  producers.set_end_offset(header.last_offset() + 1);
  if (!header.has_producer_id()) return ok();
  ProducerChanges changes(producers, AppendOrigin::replication);
  const auto added = changes.add(header, marker);
  if (!added) return added;
  std::vector<AbortedTxn> aborted;
  producers.apply(changes, &aborted);
  for (const AbortedTxn& txn : aborted) {
    const auto appended = segment.transaction_index().append(txn);
    if (!appended) return appended;
  }
  return ok();
}

// Compares the base offset and the leader epoch of each batch of a segment with those of its neighbours.
class NeighbourCheck {
 public:
  NeighbourCheck(FilePtr file, const Segment& segment, const LeaderEpochs& epochs, const RecoveryRules& rules)
      : file_(std::move(file)),
        size_bytes_(segment.size_bytes()),
        epochs_(epochs),
        rules_(rules),
        end_offset_(rules.resumes_at != nullptr ? Offset{rules.resumes_at->end_offset} : segment.base_offset()),
        epoch_(rules.trusts_epochs ? epochs.epoch_for_offset(end_offset_ + -1) : std::nullopt) {}

  // Returns false if the offsets of the batch are wrong.  Corrects its leader epoch, in `batch` and in the file.
  Io<bool> accept(ScannedBatch& batch) {
    const BatchHeader& header = batch.header;
    if (!is_in_order(header, end_offset_)) return false;
    // After a crash the next segment may be an unused one.
    const bool has_fixed_end = !rules_.may_cut || (rules_.fills_gaps && rules_.next_epoch);
    if (has_fixed_end && rules_.next_base_offset && *rules_.next_base_offset <= header.last_offset()) return false;
    // A message of an old format has no epoch, and does not state its first offset if it is compressed.
    const bool continues = header.base_offset == end_offset_ && header.leader_epoch == epoch_;
    if (!continues && header.leader_epoch != kNoEpoch) return compare_with_next(batch);
    end_offset_ = header.last_offset() + 1;
    return true;
  }

  Offset end_offset() const { return end_offset_; }
  void continue_at(Offset offset) { end_offset_ = offset; }

 private:
  Task<Result<bool>> compare_with_next(ScannedBatch& batch) {
    BatchHeader& header = batch.header;
    const auto next = co_await read_header_at(file_, batch.end_position(), size_bytes_);
    if (!next) co_return next.error();
    if (is_misplaced(header, *next)) co_return false;
    SurroundingEpochs around{epoch_, epochs_.epoch_for_offset(header.last_offset()),
                             *next ? (*next)->leader_epoch : rules_.next_epoch};
    // A crash can undo a rise of the log start.  The file then lacks the first batches, but none has a later epoch.
    if (const auto first = epochs_.earliest();
        !around.stored && rules_.trusts_epochs && first && first->epoch < header.leader_epoch)
      around.stored = around.previous ? around.previous : around.next;
    if (rules_.may_cut && (rules_.trusts_epochs || around.next == around.stored) &&
        around.contradict(header.leader_epoch)) {
      header.leader_epoch = *around.stored;
      const auto written = co_await overwrite_leader_epoch(file_, batch.position, header.leader_epoch);
      if (!written) co_return written.error();
    }
    if (!around.next && around.stored && *around.stored != header.leader_epoch && is_before_last_epoch(header))
      co_return false;
    end_offset_ = header.last_offset() + 1;
    epoch_ = header.leader_epoch;
    co_return true;
  }

  // If so, the log has once gone on after this batch.  If their epochs differ, either the batch or the file is damaged.
  bool is_before_last_epoch(const BatchHeader& header) const {
    return rules_.may_cut && rules_.has_no_old_epochs && header.last_offset() < epochs_.entries().back().start_offset;
  }

  // Returns whether the gap before a batch comes from a damaged base offset, and not from compaction.
  bool is_misplaced(const BatchHeader& header, const std::optional<BatchHeader>& next) const {
    auto bound = next ? next->base_offset : rules_.next_base_offset;
    if (!bound) bound = rules_.lost_base_offset;
    if (bound && has_raised_base_offset(header, end_offset_, *bound)) return true;
    return std::max(end_offset_, rules_.skips_end) < header.base_offset;
  }

  const FilePtr file_;
  const std::uint32_t size_bytes_;
  const LeaderEpochs& epochs_;
  const RecoveryRules& rules_;
  Offset end_offset_;  // These two describe the accepted batches.
  std::optional<Epoch> epoch_;
};

// Indexes the batches of `scanner` up to the first that is wrong, and returns the position after them.
Task<Result<std::uint32_t>> index_intact_batches(Segment& segment, BatchScanner& scanner, NeighbourCheck& neighbours,
                                                 LeaderEpochs& epochs, ProducerState& producers,
                                                 const RecoveryRules& rules) {
  std::uint32_t valid_bytes = scanner.position();
  for (;;) {
    auto batch = co_await scanner.next();
    if (!batch && batch.error() != Errc::corrupt_segment) co_return batch.error();
    if (!batch || !*batch) break;
    const BatchHeader& header = (*batch)->header;
    const auto intact = co_await scanner.check_crc();
    if (!intact && intact.error() != Errc::corrupt_batch) co_return intact.error();
    if (!intact) break;
    const auto fits = co_await neighbours.accept(**batch);
    if (!fits) co_return fits.error();
    if (!*fits || !segment.index_batch(header, (*batch)->position)) break;
    if (rules.may_cut) remove_contradicted_epochs(header, epochs);
    note_epoch(header, epochs);
    const auto marker = co_await marker_of(scanner, header);
    if (!marker) co_return marker.error();
    const auto noted = note_producer(segment, producers, header, *marker);
    if (!noted) co_return noted.error();
    if (segment.transaction_index().must_write_out()) {
      const auto written = co_await segment.transaction_index().write_out();
      if (!written) co_return written.error();
    }
    valid_bytes = (*batch)->end_position();
  }
  co_return valid_bytes;
}

// A transaction whose marker may be damaged counts as aborted, or the next commit of its producer would include it.
Result<void> abort_transactions_in(const SyncedDamage& damage, Offset begin, Segment& segment,
                                   ProducerState& producers) {
  std::vector<BatchHeader> markers;
  for (const auto& [id, producer] : producers.producers()) {
    if (!producer.current_txn_first_offset || !damage.may_end_transaction_of(id, producers)) continue;
    constexpr std::int16_t kTransactionalControl = 0x30;
    markers.push_back({.base_offset = begin + std::ssize(markers),
                       .attributes = kTransactionalControl,
                       .producer_id = id,
                       .producer_epoch = producer.producer_epoch});
  }
  // Each entry of the index needs an offset of its own.
  if (std::ssize(markers) > damage.next.header.base_offset - begin) return Errc::corrupt_index;
  for (const BatchHeader& header : markers) {
    const EndTxnMarker marker{.is_abort = true, .timestamp = damage.next.header.max_timestamp};
    if (const auto noted = note_producer(segment, producers, header, marker); !noted) return noted;
  }
  return ok();
}

// Returns whether recovery continues after the damage.
bool pass_over(const SyncedDamage& damage, Offset begin, Segment& segment, ProducerState& producers) {
  const bool has_header = damage.has_usable_header(producers);
  const auto noted = has_header ? note_producer(segment, producers, *damage.header, std::nullopt)
                                : abort_transactions_in(damage, begin, segment, producers);
  return noted && segment.index_after_damage(damage.next.header, damage.next.position);
}

}  // namespace

Task<Result<std::uint32_t>> recover_segment(Segment& segment, LeaderEpochs& epochs, ProducerState& producers,
                                            RecoveryRules rules, bool* has_damage) {
  const auto file = co_await segment.file();
  if (!file) co_return file.error();
  const std::uint32_t size_before = segment.size_bytes();
  if (rules.resumes_at == nullptr) segment.begin_rebuild();
  NeighbourCheck neighbours(*file, segment, epochs, rules);
  const auto first = static_cast<std::uint32_t>(rules.resumes_at != nullptr ? rules.resumes_at->end_position : 0);
  std::uint32_t start = first, valid_bytes = 0;
  for (;;) {
    BatchScanner scanner(*file, start, size_before, BatchScanner::kSequentialChunkBytes);
    const auto end = co_await index_intact_batches(segment, scanner, neighbours, epochs, producers, rules);
    if (!end) co_return end.error();
    valid_bytes = *end;
    const Offset begin = neighbours.end_offset();
    if (*end == size_before || rules.synced_end <= begin) break;
    auto damage = co_await find_end_of_damage(*file, *end, size_before, begin, rules.synced_end);
    if (!damage) co_return damage.error();
    if (!*damage) break;
    if (rules.fills_gaps) co_return segment.damaged(valid_bytes, Errc::corrupt_segment);
    NeighbourCheck after_damage = neighbours;
    after_damage.continue_at((*damage)->next.header.base_offset);
    const auto fits = co_await after_damage.accept((*damage)->next);
    if (!fits) co_return fits.error();
    if (!*fits || !pass_over(**damage, begin, segment, producers)) break;
    start = (*damage)->next.position;
    neighbours.continue_at((*damage)->next.header.base_offset);
  }
  if (valid_bytes < size_before && !rules.may_cut) co_return segment.damaged(valid_bytes, Errc::corrupt_segment);
  if (valid_bytes < size_before && rules.before_cut) {
    if (const auto told = rules.before_cut(valid_bytes, neighbours.end_offset()); !told) co_return told.error();
  }
  const auto ended = co_await segment.end_rebuild(valid_bytes);
  if (!ended) co_return ended.error();
  if (start > 0) segment.forget_verified();
  if (has_damage != nullptr) *has_damage = start > first;
  co_return size_before - valid_bytes;
}

Task<Result<bool>> note_epochs(Segment& segment, LeaderEpochs& epochs, Offset& last_batch) {
  const auto file = co_await segment.file();
  if (!file) co_return file.error();
  BatchScanner scanner(*file, 0, segment.size_bytes(), BatchScanner::kLookupChunkBytes);
  for (;;) {
    const auto batch = co_await scanner.next();
    if (!batch && !is_damage(batch.error())) co_return batch.error();
    if (!batch || !*batch) co_return batch&& scanner.position() == segment.size_bytes();
    const BatchHeader& header = (*batch)->header;
    if (header.leader_epoch < epochs.latest_epoch()) segment.forget_verified();  // A reader corrects the damaged one.
    // A single batch with a higher epoch than both of its neighbours is damaged.
    if (header.leader_epoch < epochs.latest_epoch() && epochs.entries().back().start_offset == last_batch &&
        epochs.previous_epoch().value_or(Epoch{0}) <= header.leader_epoch) {
      epochs.truncate_from_end(last_batch);
      if (!epochs.latest_epoch()) epochs.assign(header.leader_epoch, last_batch);
    }
    note_epoch(header, epochs);
    last_batch = header.base_offset;
  }
}

Result<bool> has_grown_beyond(Segment& segment, Offset end) {
  const auto claimed_end = segment.read_next_offset().run_inline();
  if (!claimed_end) return claimed_end.error();
  if (*claimed_end <= end) return false;
  const auto file = segment.file().get();
  if (!file) return file.error();
  const auto last = header_before(*file, segment.size_bytes()).run_inline();
  if (!last || !*last) return last ? make_error_code(Errc::corrupt_segment) : last.error();
  const auto previous = header_before(*file, segment.size_bytes() - (*last)->size_bytes).run_inline();
  if (!previous) return previous.error();
  return !has_raised_base_offset(**last, *previous ? (*previous)->last_offset() + 1 : segment.base_offset(), end);
}

}  // namespace muir::storage
