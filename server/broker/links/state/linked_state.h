#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/machine/effects.h"
#include "server/coordinator/share_state/share_state_record.h"
#include "server/coordinator/transaction/transaction_metadata.h"

namespace muir::server {

class StateTable;

// The offsets that one open transaction has committed for a group, without those that a later commit has overtaken.
struct LinkedPendingOffsets {
  ProducerIdAndEpoch producer;
  std::vector<CoordinatorRecord> offsets;
};

// One group.  Every record is valid, has a value, and names this group.  Replay them in the order of the fields.
struct LinkedGroup {
  std::vector<CoordinatorRecord> records;  // All but offsets.  They are of one type of group.
  std::vector<CoordinatorRecord> offsets;
  std::vector<LinkedPendingOffsets> pending;  // In the order of the source's log.  A producer can occur twice.
  bool has_other_offsets = false;  // In topics that are not copied.  Known only if the link infers its groups.
  bool has_members = false;
};

struct LinkedTransaction {
  std::string id;
  // It has partitions in the link's scope, and those of __consumer_offsets with the source's indexes.  If the source
  // hides whether an open transaction has offsets, it has partition 0 of that topic.
  TransactionMetadata metadata;
  bool is_incomplete = false;  // It has, or may have, partitions or offsets that the link does not copy.
};

struct LinkedSharePartition {
  SharePartitionKey key;  // The source names only the topic's id, which need not be that of a copy.
  StoredShareState stored;
};

struct LinkedMember {
  std::string group;
  std::string client_id;
  std::string host;
  std::string id;
};

// The groups and transactions of a link's source, with the names and ids of this cluster.  It is a view of a table, and
// decodes what it returns.  Lists are sorted.
class LinkedState {
 public:
  explicit LinkedState(const StateTable& table) : table_(table) {}

  // These are false if the state comes from descriptions.  Described groups have no pending offsets.
  bool has_exact_groups() const;
  bool has_exact_transactions() const;

  std::size_t group_count() const;
  std::vector<std::string> group_ids() const;
  LinkedGroup group(std::string_view id) const;              // Empty for an unknown one.
  std::vector<LinkedMember> members() const;                 // Includes those that have to join again.
  std::map<std::string, std::size_t> offset_hashes() const;  // By group.  Only of those that have no members.
  std::vector<LinkedSharePartition> share_partitions() const;

  std::size_t transaction_count() const;
  std::size_t open_transaction_count() const;  // Ongoing or prepared.
  bool has_prepared_commit() const;
  std::vector<LinkedTransaction> transactions() const;
  std::string transactional_id_of(std::int64_t producer_id) const;  // Empty if it is unknown.
  std::int64_t highest_producer_id(std::int64_t below) const;       // -1 if there is none.

 private:
  const StateTable& table_;
};

}  // namespace muir::server
