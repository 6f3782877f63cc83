#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "server/replica/directories/periodic.h"
#include "server/replica/partitions/partition_core.h"
#include "server/replica/repair/other_replicas.h"
#include "server/runtime/log_rate_limiter.h"

namespace muir::server {

// Repairs the logs of one shard with batches of the other replicas.  One repair runs at a time.
// Owner: the FollowerFetchers of the shard.
class DamageRepairs final : public LogRepairs {
 public:
  // After a failed repair, readers of that segment get their error at once for this long.
  static constexpr std::chrono::seconds kRetryPause{30};

  // `cluster` and `settings` outlive this object.
  DamageRepairs(NodeDialer dialer, const ImageLiveness& cluster, const LeaderFetcher::Settings& settings)
      : others_(std::move(dialer), cluster, settings) {}

  // Repairs the segment in which the log of `partition` found damage last.  Returns whether to read again.  If the
  // repair fails and another replica has the records, the damage becomes a gap.  The last in-sync
  // replica may hand over to an eligible leader instead.
  Task<bool> repair(std::shared_ptr<Partition> partition);

  void begin_repair(Partition& partition) override;
  bool begin_restoring(Partition& partition) override;
  void begin_check_of_leader(Partition& partition, Offset from) override;
  Task<bool> agree_on_compaction(const Partition& partition) override;

  // Returns when no repair runs any more.
  Task<void> close();

 private:
  Task<Result<void>> repair_segment(Partition& partition, const std::string& file);
  Task<bool> is_intact_or_deleted_elsewhere(const Partition& partition, Offset offset);
  Task<OwnedBytes> fetch_batches(const Partition& partition, NodeId replica, Offset offset);
  Task<void> repair_in_background(std::shared_ptr<Partition> partition);
  Task<void> check_leader(std::shared_ptr<Partition> partition, Offset from);
  Task<void> restore(std::shared_ptr<Partition> partition);
  Task<bool> try_recopy(Partition& partition, Offset from);
  Task<bool> shorten_gap(Partition& partition);

  OtherReplicas others_;
  Periodic pauses_{*Shard::current()};
  LogRateLimiter gap_lines_;
  storage::AppendQueue turns_;
  std::map<std::string, Instant> paused_until_;  // By the path of the segment.
  TaskGroup tasks_;
  std::set<const Partition*> restoring_;
  std::set<const Partition*> repairing_;
  std::uint64_t repaired_bytes_ = 0;
  bool is_closed_ = false;
};

}  // namespace muir::server
