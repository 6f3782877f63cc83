#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/machine/state_machine.h"
#include "server/coordinator/transaction/transaction_metadata.h"

namespace muir::server {

struct TransactionSettings {
  std::chrono::milliseconds timeout_max{900'000};        // transaction.max.timeout.ms
  std::chrono::milliseconds id_expiration{604'800'000};  // transactional.id.expiration.ms
  std::chrono::milliseconds timeout_check_interval{10'000};
  std::chrono::milliseconds expiration_check_interval{3'600'000};
  bool allows_two_phase_commit = false;  // transaction.two.phase.commit.enable
};

// Returns whether a coordinator can store this transactional id.  Requests with any other fail with INVALID_REQUEST.
bool is_valid_transactional_id(std::string_view id);

// The producer of a transaction, as a request names it.
struct TransactionalProducer {
  std::string_view transactional_id;
  ProducerIdAndEpoch producer;
  TransactionVersion version = TransactionVersion::v0;  // The protocol that the request speaks.
};

// A decoded InitProducerId request with a transactional id.
struct InitCommand {
  std::string_view transactional_id;
  std::int32_t timeout_ms = 0;
  std::optional<ProducerIdAndEpoch> expected;  // Set by a producer that continues after an error (KIP-360).
  bool is_two_phase = false;                   // KIP-939.
  bool keeps_prepared = false;
};

// Returns the error of a request that no coordinator would accept, or NONE.
wire::ErrorCode validate(const InitCommand& command, const TransactionSettings& settings);

// The result of a command that tells a producer its id and epoch.
struct ProducerGrant {
  wire::ErrorCode error = wire::ErrorCode::NONE;
  ProducerIdAndEpoch producer;
  bool needs_fresh_id = false;  // Nothing was decided: repeat the command with a producer id that was never used.
};

// A transaction whose outcome is in the log, and whose partitions still need their markers.
struct PreparedTransaction {
  std::string transactional_id;
  TransactionMetadata metadata;
  Offset record_offset;  // Identifies this transaction among those of its id.
};

// A producer that cannot continue after the promotion of a link.  It may abort, and then gets a new producer id.
struct InterruptedProducer {
  ProducerId id = kNoProducerId;
  std::int16_t epoch_min = 0;  // After a failover its epoch may be higher than any that was copied.
  std::int16_t epoch_max = 0;
  bool may_have_committed = true;  // At the source.  Otherwise a commit gets an error after which it can abort.
};

// The transaction coordinator of one partition of __transaction_state (KIP-98).  The checks and their order are
// Kafka's. It decides; the owner writes the markers of what take_prepared() returns, and then calls complete(). Owner:
// a StateMachinePartition.
class TransactionMachine final : public StateMachine {
 public:
  struct Entry {
    TransactionMetadata metadata;
    Offset record_offset;
    // As in Kafka, these two are not stored.
    std::int16_t last_epoch = -1;          // The epoch before the last bump, with which a producer may retry.
    std::optional<PartitionSet> unmarked;  // The partitions whose markers have failed so far.
  };
  using Entries = std::map<std::string, Entry, std::less<>>;
  using FreshId = std::optional<ProducerId>;

  // `cluster_version` returns the current level of the feature transaction.version.
  TransactionMachine(const TransactionSettings& settings, std::function<TransactionVersion()> cluster_version)
      : settings_(settings), cluster_version_(std::move(cluster_version)) {}

  // --- commands (transaction_commands.cc).  Their results are valid once the records are committed.
  // `command` has passed validate().
  ProducerGrant init_producer_id(const InitCommand& command, FreshId fresh_id, Moment now, Effects& effects);
  wire::ErrorCode add_partitions(const TransactionalProducer& who, const PartitionSet& partitions, Moment now,
                                 Effects& effects);
  ProducerGrant end_transaction(const TransactionalProducer& who, bool commits, FreshId fresh_id, Moment now,
                                Effects& effects);
  // Records that all markers are written.  Does nothing if that is recorded already.
  ProducerGrant complete(const PreparedTransaction& prepared, FreshId fresh_id, Moment now, Effects& effects);
  // Adds a transactional id of another cluster, which does not exist here.
  void import_id(const std::string& transactional_id, const TransactionMetadata& metadata,
                 std::optional<InterruptedProducer> interrupted, Effects& effects);

  // --- queries
  // Returns for each partition whether the producer may write to it (KIP-890).
  PartitionErrors verify_partitions(const TransactionalProducer& who, const PartitionSet& partitions) const;
  const Entry* find(std::string_view transactional_id) const;
  const Entries& entries() const { return entries_; }
  const std::set<std::string, std::less<>>& ongoing() const { return ongoing_; }

  // Returns the transactions that were prepared or loaded since the last call, each once.  Their records may not be
  // committed yet.
  std::vector<PreparedTransaction> take_prepared() { return std::exchange(prepared_, {}); }
  // Returns false if a later record has replaced that of `prepared`.
  bool is_current(const PreparedTransaction& prepared) const;
  // Notes which markers are missing, for DescribeTransactions.
  void set_unmarked(const PreparedTransaction& prepared, PartitionSet partitions);

  // --- StateMachine
  bool replay(const ReplayedRecord& record, bool is_live) override;
  void replay_end_of_transaction(ProducerId, bool) override {}  // No transaction writes to this topic.
  void loaded(Moment now, Effects& effects) override;
  void imported(std::string_view transactional_id, Moment now) override;
  void unloaded(Effects& effects) override;
  std::optional<Instant> next_deadline() const override;
  void tick(Moment now, Effects& effects) override;

 private:
  ProducerGrant bump_epoch(const Entry& entry, const InitCommand& command, FreshId fresh_id, Moment now,
                           Effects& effects);
  void write(std::string_view transactional_id, const TransactionMetadata& next, Effects& effects) const;
  std::int16_t last_epoch_after(const Entry& entry, const TransactionMetadata& next) const;
  void collect_overdue(Moment now, const Effects& effects);
  void collect_idle(std::string_view prefix, Moment now);
  bool is_interrupted(std::string_view transactional_id, ProducerIdAndEpoch producer) const;
  void recover_only(std::string_view transactional_id, std::int16_t epoch);
  ProducerGrant end_interrupted(const TransactionalProducer& who, bool commits);

  const TransactionSettings settings_;
  const std::function<TransactionVersion()> cluster_version_;
  Entries entries_;
  std::set<std::string, std::less<>> ongoing_;  // The ids in this state, so that the check of time-outs skips the rest.
  std::vector<PreparedTransaction> prepared_;
  std::map<std::string, InterruptedProducer, std::less<>> interrupted_;  // Until the id is used.  Not stored.
  std::int16_t last_epoch_of_init_ = -1;  // From init_producer_id() to the replay of its record.
  // Ids that have timed out or expired, and that tick() has not handled yet, with the time after which they expire.
  std::vector<std::pair<std::string, std::chrono::milliseconds>> overdue_;
  std::optional<Instant> next_tick_;
  Instant next_timeout_check_{};
  Instant next_expiration_check_{};
};

}  // namespace muir::server
