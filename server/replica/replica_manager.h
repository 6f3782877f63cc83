#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "server/config/broker_config.h"
#include "server/config/topics/topic_config.h"
#include "server/metadata/image/metadata_changes.h"
#include "server/metadata/image/metadata_image.h"
#include "server/metadata/publishing/metadata_subscriber.h"
#include "server/replica/cleaning/offset_checkpoints.h"
#include "server/replica/directories/log_manager.h"
#include "server/replica/directories/periodic.h"
#include "server/replica/following/leader_fetcher.h"
#include "server/replica/isr_withdrawals.h"
#include "server/replica/log_dir_moves.h"
#include "server/replica/log_restores.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "server/replica/partitions/image_liveness.h"
#include "server/replica/replica_change.h"
#include "server/runtime/pool.h"

namespace muir::server {

class FollowerFetchers;
class RemainsKeeper;
class LogCleaner;
class NodeSecurity;

using BrokerConfigPtr = std::shared_ptr<const BrokerConfig>;

// What the ReplicaManager tells the rest of the broker, each on its own shard (see there).
struct ReplicaManagerEvents {
  // On a partition's shard: send this to the controller (AlterPartition).
  std::function<void(const std::shared_ptr<Partition>&, const storage::IsrProposal&)> propose_isr;
  // On the manager's shard: the replica lies in another directory than the metadata says (AssignReplicasToDirs).
  std::function<void(const PartitionKey&, const Uuid& directory)> assigned_to_dir;
  // On the manager's shard: the replica is about to move to this directory; tell, and say whether the controller knows.
  std::function<Task<bool>(PartitionKey, Uuid directory)> assign_to_dir;
  // On the manager's shard: a log directory has failed (BrokerHeartbeat tells); `is_last`: the broker must stop.
  std::function<void(const Uuid& directory, bool is_last)> dir_failed;
  // On the manager's shard: see PartitionHost.
  std::function<Task<void>(PartitionKey, Epoch)> object_to_leader;
};

// Makes this broker's replicas what the metadata says: opens and deletes logs, makes leaders and followers, changes
// settings, and does what they need in the background: checkpoints, retention, flushes, shrinking ISRs.
//
// Owner: one shard, the manager's (one of HostedReplicas::shards()), where all of it is called; partitions are touched
// at home.  Settings: log.*.interval.ms, replica.lag.time.max.ms, replica.high.watermark.checkpoint.interval.ms.
class ReplicaManager final : public MetadataSubscriber {
 public:
  // Everything passed outlives it.
  // `security`: how this broker connects to the leaders that it follows.
  ReplicaManager(Shard& shard, HostedReplicas& replicas, LogManager& logs, Pool& pool, BrokerConfigPtr config,
                 const std::shared_ptr<const NodeSecurity>& security, ReplicaManagerEvents events);
  ~ReplicaManager();

  // Sets the epoch that followers fetch with: that of this process's registration.  Called before the first apply().
  void set_broker_epoch(std::int64_t epoch) { liveness_.set_own_epoch(epoch); }

  // Called before the first apply(), if the broker has tiered storage.  `remote_logs` outlives the partitions.
  void set_remote_logs(RemoteLogs& remote_logs) { remote_logs_ = &remote_logs; }

  // Writes the log start offsets and recovery points that have changed.
  Task<void> write_log_offsets() { return checkpoints_.write_log_offsets(); }

  // Opens every log in the directories, before the first apply().  `image`: the first that the broker has caught up
  // with.  Fails as LogManager::load().
  Task<Result<void>> load(MetadataImagePtr image);

  // All partitions match the image when the task ends, except those that LogRestores still opens.  One call at a time,
  // in the order of the images.
  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

  // New broker settings: the defaults of all topics may have changed.
  Task<void> set_broker_config(BrokerConfigPtr config);

  LogCleaner& cleaner() { return *cleaner_; }
  RemainsKeeper& remains() { return *remains_; }

  // AlterReplicaLogDirs for one partition; see LogDirMoves::alter().
  Task<Result<void>> alter_log_dir(StoredTopic topic, PartitionId partition, std::string dir);

  // Returns the settings of a topic, with the present defaults of this broker.
  TopicConfig topic_config(const MetadataImage& image, StoredTopicView topic) const;

  // Returns the image that the partitions have or are being given, which reaches the requests only afterwards.  Null
  // before the first.  May be called on any shard.
  MetadataImagePtr newest_image() const { return liveness_.image(); }

  // Begins the background work.
  void start();

  // Ends all requests to the partitions that this broker leads with not_leader_or_follower, those that wait included.
  // For a broker that gets no more metadata.  Only stop() may follow.
  Task<void> stop_leading();

  // A clean stop: nobody can use a partition any more, every log is synced and closed, and checkpoints are written.
  Task<void> stop();

  // Marks the directories where all of that succeeded (`.kafka_cleanshutdown`) with the broker's epoch.  Called once
  // nothing else writes to them.
  Task<void> mark_clean(std::int64_t broker_epoch);

  // The log directory of a hosted partition has failed: everything in it goes offline.
  Task<void> handle_dir_failure(std::string dir);

 private:
  using Changes = std::vector<std::vector<ReplicaChange>>;  // By shard.

  PartitionHost host_on(std::size_t shard);
  void set_rates();
  LogDirMovesHost moves_host();
  void log_failed_at_home(const std::shared_ptr<Partition>& partition, const Error& error);
  Task<void> report_dir_failure(std::string dir);

  void plan_removals(const MetadataImage& before, const MetadataImage& after, const MetadataChanges& changes,
                     Changes& plan);
  void plan_topic(const MetadataImage& before, const MetadataImage& after, const TopicImage& topic, Changes& plan);
  Task<void> open_log(ReplicaChange& change, Instant deadline);
  std::optional<Epoch> first_epoch_of(const ReplicaChange& change) const;
  Task<void> prepare_directories(const std::vector<ReplicaChange*>& changes);
  Task<void> open_those(std::vector<ReplicaChange*>& left, Instant deadline);
  Task<void> open_logs(Changes& plan);
  Task<void> carry_out(Changes& plan);
  Task<void> resume_moves(Changes& plan);
  void report_lost_directories(const Changes& plan);
  Task<void> create_missing_logs();
  Task<void> host_missing_logs();  // The caller has the turn of `changes_`.
  Task<void> carry_out_on(std::size_t shard, std::vector<ReplicaChange>& changes);
  Task<void> reconfigure(const MetadataImage& image, const MetadataChanges* changes);

  Task<void> start_on(std::size_t shard);
  Task<void> close_on(std::size_t shard);

  Shard& shard_;
  HostedReplicas& replicas_;
  LogManager& logs_;
  Pool& pool_;
  BrokerConfigPtr config_;
  ReplicaManagerEvents events_;
  LogDirMoves moves_;
  IsrWithdrawals withdrawals_;
  storage::AppendQueue changes_;  // New metadata, or a move: one at a time, so that no partition goes amid the other.
  ImageLiveness liveness_;
  ReplicationQuotas quotas_;
  RemoteLogs* remote_logs_ = nullptr;
  MetadataImagePtr image_;          // As applied last; never null.
  std::vector<std::string> dirty_;  // The directories with a log that could not be closed.
  std::unordered_set<PartitionKey> hosted_;
  std::unordered_set<Uuid> topics_without_log_;  // The log of one of their partitions could not be created yet.
  bool has_restored_logs_ = false;
  LogRestores restores_;
  OffsetCheckpoints checkpoints_;
  std::unique_ptr<LogCleaner> cleaner_;
  std::unique_ptr<RemainsKeeper> remains_;
  const LeaderFetcher::Settings fetcher_settings_;
  std::vector<std::unique_ptr<FollowerFetchers>> fetchers_;  // By shard, touched there.
  std::vector<std::unique_ptr<Periodic>> periodic_;          // By shard, touched there; the manager's own is the last.
};

}  // namespace muir::server
