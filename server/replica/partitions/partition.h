#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "server/errors/replica_errc.h"
#include "server/replica/directories/topic_id_partition.h"
#include "server/replica/partitions/partition_appender.h"
#include "server/replica/partitions/partition_copier.h"
#include "server/replica/partitions/partition_core.h"
#include "server/replica/partitions/partition_failures.h"
#include "server/replica/partitions/partition_flusher.h"
#include "server/replica/partitions/partition_follower.h"
#include "server/replica/partitions/partition_mover.h"
#include "server/replica/partitions/partition_reader.h"
#include "server/replica/partitions/partition_recopier.h"
#include "server/replica/partitions/partition_roles.h"
#include "server/replica/partitions/partition_upkeep.h"
#include "server/replica/partitions/partition_watch.h"
#include "server/runtime/shard.h"
#include "storage/log/log.h"
#include "storage/replication/partition_state.h"

namespace muir::server {

// One replica of one partition, open on this broker.  This class controls its lifetime and notifies the requests
// that wait for it.  Its parts do the other work; they live as long as the partition.
//
// The checks and their order are Kafka's.  Owner: the ShardReplicas of its home shard; used on that shard only.  A
// caller that waits keeps it alive: it may have been deleted meanwhile, and then says unknown_topic_or_partition.
class Partition final : public std::enable_shared_from_this<Partition>, private TurnEnd {
 public:
  // `high_watermark`: of the checkpoint; zero if it has none.
  Partition(TopicIdPartition id, PartitionHost host, std::unique_ptr<storage::Log> log,
            std::int32_t min_insync_replicas, Offset high_watermark);
  ~Partition();

  PartitionFailures& failures() { return failures_; }
  PartitionFlusher& flusher() { return flusher_; }
  PartitionRoles& roles() { return roles_; }
  PartitionAppender& appender() { return appender_; }
  PartitionReader& reader() { return reader_; }
  PartitionFollower& follower() { return follower_; }
  PartitionRecopier& recopier() { return recopier_; }
  PartitionCopier& copier() { return copier_; }
  PartitionMover& mover() { return mover_; }
  const PartitionMover& mover() const { return mover_; }
  PartitionUpkeep& upkeep() { return upkeep_; }

  const TopicIdPartition& id() const { return core_.id; }
  const storage::PartitionState& state() const { return core_.state; }
  storage::Log& log() { return *core_.log; }
  const storage::Log& log() const { return *core_.log; }
  // For callers that suspend while they use the log: a future replica may replace it meanwhile.
  std::shared_ptr<storage::Log> shared_log() const { return core_.log; }

  void set_config(const storage::LogConfig& config, std::int32_t min_insync_replicas);
  void set_throttled(ThrottledRoles throttled) { core_.throttled = throttled; }

  // Notifies `watch` at the end of each loop turn after which a read could have a different result.
  void watch(PartitionWatch& watch) { core_.watches.add(watch); }
  // Notifies `watch` once, during the next such change, and so before any client learns of it.  The watch may only
  // take note: the change is not complete.
  void watch_next_move(PartitionWatch& watch) { core_.next_move_watches.add(watch); }
  // Makes the next fetch of each session read this partition, also if it is idle.
  void wake_idle_readers() { core_.moved(); }
  // Counts these changes: equal numbers mean that nothing has happened.
  std::uint64_t moves() const { return core_.moves; }
  // Returns the number of requests that wait for an offset.
  std::size_t waiters() const {
    return core_.commit_waits.size() + core_.flush_waits.size() + core_.low_watermark_waits.size();
  }
  // Returns the high watermark for the checkpoint.  It remembers lost records, so that an election waits for them also
  // after the next start.
  Offset high_watermark_to_store() const;
  // Tells the background work at once, and no watch, that the log or the future replica has changed (DuePartitions).
  void log_moved();

  // Fails waiting and later requests with `why`.  The log stays open until close() or delete_log().
  void stop(ReplicaErrc why);
  Task<Result<void>> close();  // For a clean stop: flushed, snapshot taken.
  // With the name of a topic, it tries to make a kept log instead, and then returns an empty text.
  Task<Result<std::string>> delete_log(std::string kept_as = {});  // Renames the directory; yields its new path.
  bool is_stopped() const { return core_.stopped.has_value(); }

 private:
  void turn_ended() override;

  PartitionCore core_;
  PartitionFailures failures_{core_};
  PartitionFlusher flusher_{core_, failures_};
  PartitionRoles roles_{core_, failures_, flusher_};
  PartitionAppender appender_{core_, failures_, flusher_};
  PartitionReader reader_{core_, failures_};
  PartitionFollower follower_{core_, failures_};
  PartitionRecopier recopier_{core_, failures_, follower_};
  PartitionCopier copier_{core_, failures_};
  PartitionMover mover_{core_};
  PartitionUpkeep upkeep_{core_, failures_};
};

}  // namespace muir::server
