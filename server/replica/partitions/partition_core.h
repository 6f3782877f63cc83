#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "server/errors/replica_errc.h"
#include "server/replica/directories/topic_id_partition.h"
#include "server/replica/partitions/offset_waits.h"
#include "server/replica/partitions/partition_watch.h"
#include "server/replica/partitions/replication_quota.h"
#include "server/runtime/shard.h"
#include "storage/log/log.h"
#include "storage/replication/partition_state.h"

namespace muir::server {

class FutureReplica;
class Partition;
class RemoteLogs;

// The repairs that a partition can ask for.  server/replica/repair makes them.
class LogRepairs {
 public:
  virtual ~LogRepairs() = default;

  // Repairs the segment in which the log found damage last, in the background.
  virtual void begin_repair(Partition& partition) = 0;
  // Fills the gaps of a log in the background, and waits for replicas that do not run.  Returns false if it does so
  // already.
  virtual bool begin_restoring(Partition& partition) = 0;
  // See PartitionRecopier::may_discard_from().
  virtual void begin_check_of_leader(Partition& partition, Offset from) = 0;
  // See OtherReplicas::agree_on_compaction().
  virtual Task<bool> agree_on_compaction(const Partition& partition) = 0;
};

// What a Partition needs of its broker.  All of it outlives every Partition.
struct PartitionHost {
  Shard& shard;  // Its home.
  storage::ReplicationSettings replication;
  const storage::BrokerLiveness& brokers;
  // Sends a proposal to the controller; its answer comes back by PartitionRoles::isr_decided() or isr_refused().
  std::function<void(const std::shared_ptr<Partition>&, const storage::IsrProposal&)> propose_isr;
  // The partition's log directory has failed: told once a partition.
  std::function<void(const std::shared_ptr<Partition>&, const Error&)> log_failed;
  // Told once a loop turn in which the partition moved: its end, its watermarks, its role.  May be empty.
  std::function<void(const Partition&)> moved;
  // Writes the recovery points of all logs, because one was truncated.  May be empty.
  std::function<Task<void>()> truncated;
  // Copies a partition from the leader that it now follows.  May be empty.
  std::function<void(const std::shared_ptr<Partition>&)> follow;
  ReplicationQuotas* quotas = nullptr;  // Null: replication is not throttled.
  // Repairs the damage that the log found last from other replicas.  Returns whether to read again.  May be empty.
  std::function<Task<bool>(std::shared_ptr<Partition>)> repair;
  // Asks the controller to take this replica out of the ISR.  May be empty.
  std::function<void(const TopicIdPartition&)> leave_isr;
  // Returns whether a broker, at this epoch of its registration, would encrypt its copy of a log.  Empty: none would.
  std::function<bool(NodeId, std::int64_t broker_epoch)> can_encrypt;
  RemoteLogs* remote_logs = nullptr;  // Null without tiered storage.
  // Returns the producer id below which a producer of another cluster may have used the same id.  May be empty.
  std::function<std::int64_t()> producer_id_floor;
  // Returns whether the ISR has one replica, and an eligible leader (KIP-966) runs.  May be empty.
  std::function<bool(const PartitionKey&)> has_only_eligible_successors;
  // Copies the records of a log from an offset on, before a follower gives them up.  May be empty.
  std::function<Task<void>(const Partition&, storage::Log&, Offset)> keep_remains;
  // Returns the repairs of the shard, or null after they have ended.  May be empty.
  std::function<LogRepairs*()> repairs;
  // Tells the controller that the leader of this epoch lacks committed records.  May be empty.
  std::function<void(const PartitionKey&, Epoch)> object_to_leader;
};

// The state that several parts of a Partition need: its log, its replication state, and the requests that wait.
//
// Owner: the Partition, which passes it only to its parts.  A coroutine of a part holds partition.shared_from_this()
// while it is suspended, unless its caller does.
struct PartitionCore {
  PartitionCore(Partition& owner, TurnEnd& owner_turn_end, TopicIdPartition partition_id, PartitionHost partition_host,
                std::unique_ptr<storage::Log> opened_log, std::int32_t min_isr);

  // Checks that the partition can serve a request.  Fails with the reason why it was stopped, fenced_leader_epoch,
  // unknown_leader_epoch or not_leader_or_follower.
  Result<void> check(std::optional<Epoch> current_leader_epoch, bool leader_only) const;
  // Returns whether this replica has been the leader without interruption since `leader_epoch`.
  bool has_led_since(Epoch leader_epoch) const { return state.is_leader() && became_leader_in <= leader_epoch; }
  // A `lost_end` of 1 only says that the directory was missing.
  bool has_lost_known_offsets() const { return Offset{1} < lost_end && log->log_end_offset() < lost_end; }

  // Records a change.  `next_move_watches` are notified at once, waiting requests and `watches` at the end of the turn.
  void moved(Move move = Move::any);
  // Passes a new high watermark to the log and an ISR proposal to the controller, then calls moved().
  void carry_out(const storage::ReplicationEffects& effects, Move move = Move::any);
  // Awaits `removal`, which removes the records from `offset` on.  If they are committed, it first lowers the stored
  // high watermark, so that a crash in the middle does not look like a loss.  The caller holds the turn of `changes`.
  template <class T>
  Task<T> discard_from(Offset offset, Task<T> removal) {
    if (offset < log->high_watermark()) co_await lower_stored_high_watermark(offset);
    T result = co_await std::move(removal);
    discards_from.reset();
    co_return result;
  }
  Task<void> lower_stored_high_watermark(Offset offset);

  Partition& partition;
  TurnEnd& turn_end;
  TopicIdPartition id;
  PartitionHost host;
  std::shared_ptr<storage::Log> log;  // PartitionMover replaces it while it holds the turn of `changes`.
  std::shared_ptr<FutureReplica> future;
  storage::PartitionState state;
  std::int32_t min_insync_replicas;
  ThrottledRoles throttled;
  std::optional<ReplicaErrc> stopped;
  Epoch became_leader_in = kNoEpoch;
  Offset acknowledged_end{0};      // Of the records that this leader has accepted without waiting for its followers.
  Epoch hands_over_in = kNoEpoch;  // See PartitionAppender::begin_hand_over().
  Offset lost_end{0};              // See PartitionRecopier::lost_end().
  bool awaits_epoch = false;       // See PartitionCopier::truncate_to().
  std::optional<Offset> discards_from;  // Set during discard_from().

  storage::AppendQueue log_replacement;  // While it is taken, no move replaces `log`.  Take it before `changes`.
  storage::AppendQueue changes;  // Orders appends and changes of role, so that no epoch begins during an append.
  OffsetWaits commit_waits;
  OffsetWaits flush_waits;
  OffsetWaits low_watermark_waits;
  PartitionWatches watches;
  PartitionWatches next_move_watches;
  std::uint64_t moves = 0;
};

}  // namespace muir::server
