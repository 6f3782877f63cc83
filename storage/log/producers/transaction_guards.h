#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>

#include "storage/log/batches/batch_header.h"
#include "storage/log/producers/producer_state.h"
#include "wire/base/ids.h"
#include "wire/base/result.h"

namespace muir::storage {

// Identifies one verification of a partition.  No two are equal within a process.
using VerificationGuard = StrongId<struct VerificationGuardTag, std::uint64_t>;
inline constexpr VerificationGuard kNoGuard{0};

// The first batch of a transaction in a partition, before its coordinator has confirmed it.
struct UnverifiedBatch {
  ProducerId producer_id = kNoProducerId;
  std::int16_t producer_epoch = wire::kNoProducerEpoch;
  std::int32_t base_sequence = wire::kNoSequence;
  bool bumps_epoch = false;  // Transaction version 2: each transaction has an epoch of its own.
};

// The checks of an append within a transaction, in addition to those of epoch and sequence.
struct TransactionChecks {
  std::optional<VerificationGuard> guard;  // From TransactionGuards::begin().  Empty if verification is off.
  Epoch verified_in = kNoEpoch;            // The leader epoch in which the verification began.
  bool marker_bumps_epoch = false;         // The marker ends a transaction of version 2 (KIP-1228).
  bool marker_resets_epochs = false;       // The producer comes from another cluster, maybe with lower epochs.
};

// The verifications of one log that are in progress (KIP-890).  A batch may open a transaction only if the coordinator
// has confirmed the partition, and no marker of the producer was appended since the verification began.  Without this
// rule a delayed batch would open a transaction that no coordinator ever ends.
// Pure, and not stored.  Bound: remove_expired() removes verifications after which nothing was appended.
class TransactionGuards {
 public:
  // Returns the guard to append with, or kNoGuard if the transaction is open here and needs no verification.  Fails
  // with invalid_producer_epoch.
  Result<VerificationGuard> begin(const UnverifiedBatch& batch, const ProducerState& state, std::int64_t now_ms);

  // Checks a batch of a client or coordinator.  Fails with invalid_producer_epoch, invalid_txn_state or
  // out_of_order_sequence.
  Result<void> check(const BatchHeader& batch, AppendOrigin origin, const TransactionChecks& checks,
                     const ProducerState& state) const;

  // Ends the verification that `batch`, of any origin, makes unnecessary or invalid.
  void appended(const BatchHeader& batch);

  void remove_expired(std::int64_t now_ms, std::int64_t expiration_ms);
  std::size_t size() const { return pending_.size(); }

 private:
  struct Pending {
    VerificationGuard guard;
    UnverifiedBatch earliest;  // The lowest sequence number of the highest epoch.
    std::int64_t began_ms = 0;
  };

  std::unordered_map<ProducerId, Pending> pending_;
};

}  // namespace muir::storage
