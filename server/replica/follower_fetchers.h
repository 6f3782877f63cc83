#pragma once

#include <map>
#include <memory>

#include "server/replica/following/leader_fetcher.h"
#include "server/replica/repair/damage_repairs.h"
#include "server/runtime/pool.h"
#include "wire/base/task_group.h"

namespace muir::server {

// Copies the partitions of one shard from their leaders, and runs the LeaderFetchers of that shard.
// Owner: the ReplicaManager; used on the shard.
class FollowerFetchers {
 public:
  using OfAllShards = std::vector<std::unique_ptr<FollowerFetchers>>;

  // All that is passed by reference outlives this object.
  FollowerFetchers(Shard& shard, const OfAllShards& all, Pool& pool, const ImageLiveness& cluster,
                   const LeaderFetcher::Settings& settings, std::shared_ptr<const NodeSecurity> security)
      : shard_(shard), all_(all), pool_(pool), cluster_(cluster), settings_(settings), security_(std::move(security)) {}

  // Copies the partition from its present leader, if it follows one.
  void follow(const std::shared_ptr<Partition>& partition);

  // As DamageRepairs::repair().
  Task<bool> repair(std::shared_ptr<Partition> partition);

  // Returns null after close().
  DamageRepairs* repairs();
  // Nothing is copied any more when this has returned on all shards.
  Task<void> close();

 private:
  NodeDialer make_dialer(std::string_view purpose) const;
  Task<void> serve(NodeId leader, FollowedPartitions& partitions, FollowedPartitions::Notice notice);

  Shard& shard_;
  const OfAllShards& all_;
  Pool& pool_;
  const ImageLiveness& cluster_;
  const LeaderFetcher::Settings& settings_;
  const std::shared_ptr<const NodeSecurity> security_;
  std::unique_ptr<NodeDialer> dialer_;      // Null before the first partition follows.
  std::unique_ptr<DamageRepairs> repairs_;  // Null before the first repair.
  std::map<NodeId, std::unique_ptr<LeaderFetcher>> by_leader_;
  std::map<NodeId, std::unique_ptr<FollowedPartitions>> followed_;
  TaskGroup fetching_;
  bool is_closed_ = false;
};

}  // namespace muir::server
