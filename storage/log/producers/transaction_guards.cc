#include "storage/log/producers/transaction_guards.h"

#include <atomic>
#include <limits>

namespace muir::storage {
namespace {

// A guard is unique across logs, because a partition may get a new log during a verification.
VerificationGuard new_guard() {
  static std::atomic<std::uint64_t> last{kNoGuard.value};
  return VerificationGuard{last.fetch_add(1, std::memory_order_relaxed) + 1};
}

bool is_open_in(const ProducerEntry* entry, std::int16_t epoch) {
  return entry != nullptr && entry->current_txn_first_offset && entry->producer_epoch == epoch;
}

bool is_fenced(const ProducerEntry* entry, std::int16_t epoch) {
  return entry != nullptr && epoch < entry->producer_epoch;
}

// A marker of version 2 has the epoch of the next transaction.  If that transaction is open, the marker is a late
// duplicate.  The highest epoch is an exception, because it cannot be bumped.
bool is_late_marker(const ProducerEntry* entry, std::int16_t epoch) {
  return is_open_in(entry, epoch) && epoch != std::numeric_limits<std::int16_t>::max();
}

// A batch must not overtake an earlier one whose verification has failed and will be retried.  If the log has batches
// of the producer, their sequence decides that: `earliest` may be a late copy of one of them.
bool skips_sequences(const BatchHeader& batch, const UnverifiedBatch& earliest, const ProducerEntry* entry) {
  if (entry != nullptr && !entry->is_empty()) return false;
  return batch.base_sequence > earliest.base_sequence || (earliest.bumps_epoch && batch.base_sequence != 0);
}

}  // namespace

Result<VerificationGuard> TransactionGuards::begin(const UnverifiedBatch& batch, const ProducerState& state,
                                                   std::int64_t now_ms) {
  const ProducerEntry* const entry = state.find(batch.producer_id);
  if (is_fenced(entry, batch.producer_epoch)) return Errc::invalid_producer_epoch;
  if (is_open_in(entry, batch.producer_epoch)) return kNoGuard;
  const auto [found, is_new] = pending_.try_emplace(batch.producer_id, Pending{kNoGuard, batch, now_ms});
  Pending& pending = found->second;
  if (is_new) pending.guard = new_guard();
  const UnverifiedBatch& earliest = pending.earliest;
  const bool is_earlier =
      batch.producer_epoch == earliest.producer_epoch && batch.base_sequence < earliest.base_sequence;
  if (is_earlier || batch.producer_epoch > earliest.producer_epoch) pending.earliest = batch;
  return pending.guard;
}

Result<void> TransactionGuards::check(const BatchHeader& batch, AppendOrigin origin, const TransactionChecks& checks,
                                      const ProducerState& state) const {
  if (!batch.is_transactional() && pending_.empty()) return ok();
  const ProducerEntry* const entry = state.find(batch.producer_id);
  if (is_fenced(entry, batch.producer_epoch)) return Errc::invalid_producer_epoch;
  if (batch.is_control()) {
    if (checks.marker_bumps_epoch && is_late_marker(entry, batch.producer_epoch)) return Errc::invalid_producer_epoch;
    return ok();
  }
  const auto found = pending_.find(batch.producer_id);
  const Pending* const pending = found == pending_.end() ? nullptr : &found->second;
  if (checks.guard && batch.is_transactional() && !is_open_in(entry, batch.producer_epoch)) {
    if (pending == nullptr || pending->guard != *checks.guard) return Errc::invalid_txn_state;
  }
  if (origin == AppendOrigin::client && pending != nullptr && skips_sequences(batch, pending->earliest, entry))
    return Errc::out_of_order_sequence;
  return ok();
}

void TransactionGuards::appended(const BatchHeader& batch) {
  if (!batch.is_transactional()) return;
  const auto found = pending_.find(batch.producer_id);
  if (found == pending_.end()) return;
  // In version 2 the verification of a transaction may begin before the marker of the previous one arrives.
  const UnverifiedBatch& waiting = found->second.earliest;
  const bool ends_previous =
      batch.is_control() && waiting.bumps_epoch && batch.producer_epoch == waiting.producer_epoch;
  if (!ends_previous) pending_.erase(found);
}

void TransactionGuards::remove_expired(std::int64_t now_ms, std::int64_t expiration_ms) {
  std::erase_if(pending_, [&](const auto& one) { return now_ms - one.second.began_ms >= expiration_ms; });
}

}  // namespace muir::storage
