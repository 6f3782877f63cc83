#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>

#include "server/replica/partitions/leader_fetcher.h"
#include "server/transport/node_clients.h"

namespace muir::server {

// Repairs the damaged segments that readers on one shard find, with batches of the other replicas.  One repair runs at
// a time.  It has connections of its own, because a follower's fetch may wait at the leader.
// Owner: the FollowerFetchers of the shard.
class DamageRepairs {
 public:
  // After a failed repair, readers of that segment get their error at once for this long.
  static constexpr std::chrono::seconds kRetryPause{30};
  static constexpr std::chrono::seconds kFetchTimeout{5};

  // `cluster` and `settings` outlive this object.
  DamageRepairs(NodeDialer dialer, const ImageLiveness& cluster, const LeaderFetcher::Settings& settings)
      : clients_(std::move(dialer)), cluster_(cluster), settings_(settings) {}

  // Repairs the segment in which the log of `partition` found damage last.  Returns whether to read again.  If the
  // repair fails and an in-sync replica has the records, the partition is told to copy them again.  The last in-sync
  // replica may hand over to an eligible leader instead.
  Task<bool> repair(std::shared_ptr<Partition> partition);

  // Returns when no repair runs any more.
  Task<void> close();

 private:
  Task<Result<void>> repair_segment(Partition& partition, const std::string& file);
  Task<bool> is_intact_elsewhere(const Partition& partition, Offset offset);
  Task<OwnedBytes> fetch(const Partition& partition, NodeId replica, Offset offset);

  NodeClients clients_;
  const ImageLiveness& cluster_;
  const LeaderFetcher::Settings& settings_;
  storage::AppendQueue turns_;
  std::map<std::string, Instant> paused_until_;  // By the path of the segment.
  std::uint64_t repaired_bytes_ = 0;
  bool is_closed_ = false;
};

}  // namespace muir::server
