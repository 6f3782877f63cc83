#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

// Selects the partitions of one shard that one periodic task has to visit: those that have moved since its last round,
// and those that it has asked to be reminded of.  An idle partition costs that task nothing (ADR 071).
// Owner: the task.  take() is called on the shard of the partitions.
class DuePartitions {
 public:
  static constexpr std::int64_t kNextRound = std::numeric_limits<std::int64_t>::min();

  // `replicas` outlives this object.
  explicit DuePartitions(ShardReplicas& replicas) : replicas_(&replicas) {}

  // Returns each due partition once, and removes its reminder.  In the first round all partitions are due.
  std::vector<std::shared_ptr<Partition>> take(std::int64_t wall_ms);

  // Makes a partition due from this time on, also if it does not move.  Replaces an earlier reminder.
  void remind(const PartitionKey& key, std::int64_t wall_ms = kNextRound);

  // Returns how many partitions take() has returned so far.
  std::uint64_t visits() const { return visits_; }
  std::size_t reminders() const { return times_.size(); }

 private:
  void cancel(const PartitionKey& key);
  void cancel_removed();

  ShardReplicas* replicas_;
  std::uint64_t seen_ = 0;  // ShardReplicas::moves() at the last round.
  std::uint64_t visits_ = 0;
  std::unordered_map<PartitionKey, std::int64_t> times_;
  std::set<std::pair<std::int64_t, PartitionKey>> by_time_;  // Invariant: the same entries as times_.
};

}  // namespace muir::server
