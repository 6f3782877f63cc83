#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/coordinator/group/group_record.h"
#include "wire/base/ids.h"
#include "wire/base/uuid.h"

namespace muir::server {

// The offset that a group has committed for a partition.
struct CommittedOffset {
  std::int64_t offset = 0;
  std::int32_t leader_epoch = -1;
  std::string metadata;
  std::int64_t commit_timestamp_ms = 0;
  std::optional<std::int64_t> expire_timestamp_ms;  // Set if an old client requested a retention time.
  Uuid topic_id;                                    // Zero if it was committed by topic name only.
  Offset record_offset;                             // The offset of its record in __consumer_offsets.

  bool operator==(const CommittedOffset&) const = default;
};

wire::OffsetCommitValue to_commit_value(const CommittedOffset& committed);  // It views `committed`.

// Committed offsets by group, topic and partition.
class OffsetTable {
 public:
  using Partitions = std::map<std::int32_t, CommittedOffset>;
  using Topics = std::map<std::string, Partitions, std::less<>>;
  using Groups = std::map<std::string, Topics, std::less<>>;

  const Groups& groups() const { return groups_; }
  const Topics* topics_of(std::string_view group) const;
  const CommittedOffset* find(std::string_view group, std::string_view topic, std::int32_t partition) const;
  void put(std::string_view group, std::string_view topic, std::int32_t partition, CommittedOffset offset);
  void remove(std::string_view group, std::string_view topic, std::int32_t partition);

  bool operator==(const OffsetTable&) const = default;

 private:
  Groups groups_;
};

// The committed offsets of a coordinator, and the pending offsets of transactions.  Only replay() and
// end_of_transaction() change them.  Owner: GroupMachine.
class CommittedOffsets {
 public:
  void replay(const OffsetCommitRecord& record, Offset record_offset, ProducerId producer);

  // Commits or drops the pending offsets of the producer's transaction.  An offset that was committed later without a
  // transaction stays.
  void end_of_transaction(ProducerId producer, bool is_commit);

  const OffsetTable& stable() const { return stable_; }
  bool is_pending(std::string_view group, std::string_view topic, std::int32_t partition) const;
  bool has_pending(std::string_view group) const;

  // Returns the partitions for which the group has only pending offsets, each once.
  std::set<std::pair<std::string, std::int32_t>> pending_of(std::string_view group) const;

  // Returns the committed offsets, and those of each open transaction.
  std::vector<const OffsetTable*> tables() const;

  bool operator==(const CommittedOffsets&) const = default;

 private:
  OffsetTable stable_;
  std::map<ProducerId, OffsetTable> pending_;
};

}  // namespace muir::server
