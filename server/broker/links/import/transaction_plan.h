#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/broker/links/import/copy_index.h"
#include "server/broker/links/import/import_messages.h"
#include "server/coordinator/transaction/transaction_metadata.h"

namespace muir::server {

// The facts about a promotion that its decisions depend on.
struct ImportRules {
  bool is_failover = false;
  bool has_groups = true;
  std::int32_t offsets_partitions = 0;  // The size of __consumer_offsets here.
  std::int32_t coordinator_epoch_max = 0;
  std::int64_t now_ms = 0;  // Only for timestamps.
  bool verifies_partitions = false;
};

struct PlannedMarker {
  CopyIndex::Trace open;
  ImportMarker marker;
};

// The decisions about one transactional id, or about a producer that no coordinator knows.
struct PlannedTransaction {
  std::string id;  // Empty for such a producer.
  TransactionMetadata source;
  TransactionMetadata metadata;                   // The record to import.  It has partitions only if it stays open.
  std::optional<std::int16_t> interrupted_epoch;  // Set if the producer has to abort and take a new id.
  std::int32_t coordinator_epoch = -1;            // The highest one in the copies.
  std::vector<PlannedMarker> markers;             // They have to be committed before the producer continues.

  bool stays_open() const { return metadata.state == TransactionState::ongoing; }
  ImportEntry to_entry() const;
};

enum class TransactionFate : std::uint8_t { open, committed, aborted };

// Decides what becomes of the source's transactions (server/broker/links/formats.md).  Pure.
class TransactionPlan {
 public:
  // `copies` outlives this object.
  TransactionPlan(const CopyIndex& copies, ImportRules rules) : copies_(copies), rules_(rules) {}

  // `is_incomplete`: the transaction may have records or offsets that the link does not copy.
  void add(const std::string& id, const TransactionMetadata& source, bool is_incomplete);
  // Aborts the open transactions of all other producers.  Called after the last add().
  void add_unknown_producers();

  const ImportRules& rules() const { return rules_; }
  const std::map<std::int64_t, PlannedTransaction>& by_producer() const { return by_producer_; }
  TransactionFate fate_of_offsets(ProducerIdAndEpoch producer) const;
  // Returns the transactions that the promotion ends.
  std::vector<EndedTransaction> report() const;

 private:
  const PlannedTransaction* find(ProducerId id) const;
  static bool is_decided(const TransactionMetadata& source, ProducerIdAndEpoch writer);
  TransactionFate fate_in(const PlannedTransaction& planned, const CopyIndex::Trace& trace) const;
  void add_markers(PlannedTransaction& planned, ProducerId producer) const;
  PartitionSet partitions_here(const PartitionSet& source) const;
  bool may_be_committed_elsewhere(const PlannedTransaction& planned, const CopyIndex::Trace& open) const;
  void report_on(const PlannedTransaction& planned, std::vector<EndedTransaction>& report) const;

  const CopyIndex& copies_;
  const ImportRules rules_;
  std::map<std::int64_t, PlannedTransaction> by_producer_;
  std::map<std::int64_t, std::int64_t> successors_;  // The id that has replaced each exhausted producer id.
};

}  // namespace muir::server
