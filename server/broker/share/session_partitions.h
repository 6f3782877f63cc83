#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "server/broker/share/waiting_fetches.h"
#include "server/replica/directories/topic_id_partition.h"

namespace muir::server {

class HostedReplicas;
class Tenant;

// A partition that a member fetches.
struct SessionPartition {
  PartitionKey key;
  bool was_known = false;      // Its topic existed when it was added.
  bool must_respond = false;   // The next response contains it even without records: it is new, or it had an error.
  std::uint64_t position = 0;  // Set by the session.  It grows with each partition that is added.
};

// Everything that decides which topics the client of a request may read.
struct ShareAccess {
  std::string principal;
  std::string host;
  std::uint64_t acls_version = 0;
  std::weak_ptr<const Tenant> tenant;  // A change of a tenant creates a new object.
  bool is_audited = false;             // Allowed access is logged, so no check may be omitted.

  // Returns whether a client with this access needs no check of what `earlier` was allowed.
  bool continues(const ShareAccess& earlier) const;
};

// The partitions of one share session, and which of them a fetch has to visit.
//
// A partition is either due or idle.  It is idle after a fetch was allowed to read it and found no record left to
// deliver.  Its SharePartition then keeps this object, and calls wake() when it has records or closes.  set_idle() and
// wake() of one partition run on its shard, so no change is lost between them.
// Owner: a session, its fetches, and the share partitions that are idle in it.  Any shard may call it.
class SessionPartitions {
 public:
  // The session at the beginning of one fetch.
  struct Turn {
    std::size_t size = 0;
    std::uint64_t first_position = 0;  // The partitions are served from here on, and then from the lowest position.
    std::uint64_t end_position = 0;    // Partitions from here on were added by later requests.
    std::uint64_t access_epoch = 0;
    std::vector<std::size_t> shards;  // The shards with partitions, ordered by their first partition.
  };

  // `replicas` outlives this object.
  explicit SessionPartitions(const HostedReplicas& replicas);

  // Appends the partitions that are new, as due.  A partition that is in both lists is forgotten.  Returns false, and
  // changes nothing, if there would be more than `size_max`.
  bool update(std::span<const SessionPartition> added, std::span<const PartitionKey> forgotten, std::size_t size_max);

  // Each turn begins with the next partition.  All partitions become due if the access has changed.
  Turn begin_turn(ShareAccess access);

  // Returns the due partitions by position.  The next wake() wakes `wait`, which belongs to `shard`.
  std::vector<SessionPartition> due(Shard& shard, const std::shared_ptr<FetchWait>& wait);

  // Notes whether a partition had an error in a response.
  void responded(const PartitionKey& key, bool has_failed);

  // Returns false if the partition has left the session, or if the access has changed since the turn began.
  bool set_idle(const PartitionKey& key, const Turn& turn);

  // Makes a partition due, and wakes the waiting fetches.  `tasks` gets the messages to other shards.
  void wake(const PartitionKey& key, TaskGroup& tasks);

  // Removes all partitions, and returns them in their order.
  std::vector<PartitionKey> clear();

  std::size_t size() const;
  // Includes the references that share partitions have to this object.
  std::size_t memory_bytes() const;

 private:
  using Positions = std::vector<std::uint64_t>;  // Ascending.

  void forget(std::span<const PartitionKey> keys);
  std::vector<std::size_t> shards_from(std::uint64_t position) const;

  const HostedReplicas& replicas_;
  mutable std::mutex mutex_;
  std::unordered_map<PartitionKey, SessionPartition> partitions_;
  Positions positions_;
  std::map<std::size_t, Positions> positions_by_shard_;  // None is empty.
  std::map<std::uint64_t, const SessionPartition*> due_;
  std::uint64_t end_position_ = 0;
  std::uint64_t turns_ = 0;
  ShareAccess access_;  // All idle partitions were checked with it.
  std::uint64_t access_epoch_ = 0;
  WaitingFetches waiting_;
};

}  // namespace muir::server
