#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "wire/base/ids.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// The state of a transactional id.  The numbers are those in __transaction_state.  The last two are only names that
// clients may filter by: no id is ever in them.
//
//   empty, complete_* --add partitions--> ongoing --end, fence, time-out--> prepare_* --all markers--> complete_*
enum class TransactionState : std::int8_t {
  empty,
  ongoing,
  prepare_commit,
  prepare_abort,
  complete_commit,
  complete_abort,
  dead,
  prepare_epoch_fence,
};

// Converts between a state and its name in the protocol, such as "PrepareCommit".
std::string_view name_of(TransactionState state);
std::optional<TransactionState> transaction_state_named(std::string_view name);

// The version of the transaction protocol (KIP-890), with the numbers of the feature transaction.version.  v1 differs
// from v0 only in the format of the coordinator's records.  In v2 the end of each transaction bumps the epoch.
enum class TransactionVersion : std::int16_t { v0, v1, v2 };

struct TopicPartition {
  std::string topic;  // The stored name.
  std::int32_t index = 0;

  auto operator<=>(const TopicPartition&) const = default;
};
using PartitionSet = std::set<TopicPartition>;
using PartitionErrors = std::map<TopicPartition, wire::ErrorCode>;

PartitionErrors same_error_for(const PartitionSet& partitions, wire::ErrorCode error);

struct ProducerIdAndEpoch {
  ProducerId id = kNoProducerId;
  std::int16_t epoch = -1;

  bool operator==(const ProducerIdAndEpoch&) const = default;
};

// The stored state of one transactional id.
struct TransactionMetadata {
  // No producer gets this epoch, so that there is always one left to fence it with.
  static constexpr std::int16_t kFencingEpoch = std::numeric_limits<std::int16_t>::max();
  // The time-out of a transaction that an external coordinator ends (KIP-939).  It never times out.
  static constexpr std::int32_t kTwoPhaseTimeoutMs = std::numeric_limits<std::int32_t>::max();

  ProducerIdAndEpoch producer;
  ProducerId previous_producer_id = kNoProducerId;  // The id before the last change of this struct.
  ProducerId next_producer_id = kNoProducerId;      // Replaces an exhausted id when the transaction is complete.
  std::int32_t timeout_ms = 0;
  TransactionState state = TransactionState::empty;
  PartitionSet partitions;
  std::int64_t start_ms = -1;
  std::int64_t last_update_ms = -1;
  TransactionVersion client_version = TransactionVersion::v0;

  bool is_epoch_exhausted() const { return producer.epoch >= kFencingEpoch - 1; }
  bool is_prepared() const {
    return state == TransactionState::prepare_commit || state == TransactionState::prepare_abort;
  }
  bool is_complete() const {
    return state == TransactionState::complete_commit || state == TransactionState::complete_abort;
  }
  bool is_commit() const {
    return state == TransactionState::prepare_commit || state == TransactionState::complete_commit;
  }
  bool has_timed_out(std::int64_t now_ms) const;
  bool has_expired(std::int64_t now_ms, std::int64_t expiration_ms) const;

  // Returns the id and epoch that the producer uses after the prepared transaction.
  ProducerIdAndEpoch next_producer() const;

  // The transitions.  Each returns the next value.
  TransactionMetadata initialized(ProducerIdAndEpoch new_producer, std::int32_t new_timeout_ms,
                                  std::int64_t now_ms) const;
  TransactionMetadata with_partitions(const PartitionSet& added, TransactionVersion version, std::int64_t now_ms) const;
  TransactionMetadata prepared(bool commits, TransactionVersion version, std::int64_t now_ms) const;
  // Aborts the transaction with a higher epoch, so that its producer can no longer write.
  TransactionMetadata fenced(TransactionVersion cluster_version, std::int64_t now_ms) const;
  TransactionMetadata completed(std::int64_t now_ms) const;

  bool operator==(const TransactionMetadata&) const = default;
};

}  // namespace muir::server
