#pragma once

#include <chrono>
#include <string>
#include <unordered_map>

#include "server/replica/cleaning/due_partitions.h"

namespace muir::server {

// Reports the partitions led on one shard whose oldest transaction stays open although its coordinator would have ended
// it.  A coordinator forgets a transaction if it loses the end of its log.  It measures with the broker's own clock,
// because a client chooses the timestamps.
// Owner: a periodic task of that shard.
class OpenTransactions {
 public:
  // `replicas` outlives this object.
  OpenTransactions(ShardReplicas& replicas, std::chrono::milliseconds open_time_max)
      : replicas_(&replicas), due_(replicas), open_time_max_(open_time_max) {}

  Task<void> check();

 private:
  struct Oldest {
    Offset first_offset;
    Instant seen_at;
    std::string subject;
  };

  ShardReplicas* replicas_;
  DuePartitions due_;
  std::chrono::milliseconds open_time_max_;
  std::unordered_map<PartitionKey, Oldest> oldest_;
};

}  // namespace muir::server
