#include "server/coordinator/transaction/transaction_metadata.h"

#include <algorithm>
#include <array>

namespace muir::server {
namespace {

constexpr std::array<std::string_view, 8> kStateNames{"Empty",        "Ongoing",          "PrepareCommit",
                                                      "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                                      "Dead",         "PrepareEpochFence"};

TransactionMetadata changed_to(TransactionMetadata metadata, TransactionState state, std::int64_t now_ms) {
  metadata.previous_producer_id = metadata.producer.id;
  metadata.state = state;
  metadata.last_update_ms = now_ms;
  return metadata;
}

void bump_epoch(ProducerIdAndEpoch& producer) {
  if (producer.epoch < TransactionMetadata::kFencingEpoch) ++producer.epoch;
}

}  // namespace

std::string_view name_of(TransactionState state) { return kStateNames[static_cast<std::size_t>(state)]; }

std::optional<TransactionState> transaction_state_named(std::string_view name) {
  const auto* const found = std::ranges::find(kStateNames, name);
  if (found == kStateNames.end()) return std::nullopt;
  return static_cast<TransactionState>(found - kStateNames.begin());
}

PartitionErrors same_error_for(const PartitionSet& partitions, wire::ErrorCode error) {
  PartitionErrors errors;
  for (const TopicPartition& partition : partitions) errors.emplace_hint(errors.end(), partition, error);
  return errors;
}

bool TransactionMetadata::has_timed_out(std::int64_t now_ms) const {
  return state == TransactionState::ongoing && timeout_ms != kTwoPhaseTimeoutMs && start_ms < now_ms - timeout_ms;
}

bool TransactionMetadata::has_expired(std::int64_t now_ms, std::int64_t expiration_ms) const {
  return (state == TransactionState::empty || is_complete()) && last_update_ms <= now_ms - expiration_ms;
}

ProducerIdAndEpoch TransactionMetadata::next_producer() const {
  const bool changes_id = client_version == TransactionVersion::v2 && next_producer_id != kNoProducerId;
  return changes_id ? ProducerIdAndEpoch{next_producer_id, 0} : producer;
}

TransactionMetadata TransactionMetadata::initialized(ProducerIdAndEpoch new_producer, std::int32_t new_timeout_ms,
                                                     std::int64_t now_ms) const {
  TransactionMetadata next = changed_to(*this, TransactionState::empty, now_ms);
  next.producer = new_producer;
  next.timeout_ms = new_timeout_ms;
  next.partitions.clear();
  next.start_ms = -1;
  return next;
}

TransactionMetadata TransactionMetadata::with_partitions(const PartitionSet& added, TransactionVersion version,
                                                         std::int64_t now_ms) const {
  TransactionMetadata next = changed_to(*this, TransactionState::ongoing, now_ms);
  next.partitions.insert(added.begin(), added.end());
  if (state != TransactionState::ongoing) next.start_ms = now_ms;
  next.client_version = version;
  return next;
}

TransactionMetadata TransactionMetadata::prepared(bool commits, TransactionVersion version, std::int64_t now_ms) const {
  TransactionMetadata next =
      changed_to(*this, commits ? TransactionState::prepare_commit : TransactionState::prepare_abort, now_ms);
  if (version == TransactionVersion::v2) bump_epoch(next.producer);
  if (state != TransactionState::ongoing) next.start_ms = now_ms;  // Version 2 may abort before it adds a partition.
  next.next_producer_id = kNoProducerId;
  next.client_version = version;
  return next;
}

TransactionMetadata TransactionMetadata::fenced(TransactionVersion cluster_version, std::int64_t now_ms) const {
  if (cluster_version == TransactionVersion::v2) return prepared(false, cluster_version, now_ms);
  TransactionMetadata next = prepared(false, TransactionVersion::v0, now_ms);
  bump_epoch(next.producer);
  return next;
}

TransactionMetadata TransactionMetadata::completed(std::int64_t now_ms) const {
  TransactionMetadata next =
      changed_to(*this, is_commit() ? TransactionState::complete_commit : TransactionState::complete_abort, now_ms);
  next.producer = next_producer();
  next.next_producer_id = kNoProducerId;
  next.partitions.clear();
  return next;
}

}  // namespace muir::server
