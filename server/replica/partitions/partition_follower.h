#pragma once

#include <optional>

#include "server/replica/partitions/partition_core.h"
#include "server/replica/partitions/partition_failures.h"
#include "storage/replication/truncation.h"
#include "wire/base/bytes.h"

namespace muir::server {

// Where the next fetch of a follower begins.
struct FollowPosition {
  NodeId leader = kNoNode;
  Epoch leader_epoch = kNoEpoch;
  Offset fetch_offset;
  Epoch last_fetched_epoch = kNoEpoch;  // Of the last record; none in an empty log.
  Offset log_start_offset;
  std::optional<Offset> high_watermark;  // Set if consumers wait here for a higher one.

  bool operator==(const FollowPosition&) const = default;
};

// Makes the log of a follower equal to its leader's.  Each change fails with not_leader_or_follower if the replica no
// longer follows in `leader_epoch`.
// Owner: the Partition.
class PartitionFollower {
 public:
  PartitionFollower(PartitionCore& core, PartitionFailures& failures) : core_(core), failures_(failures) {}
  PartitionFollower(const PartitionFollower&) = delete;

  // Returns where the next fetch begins, or nothing if this replica follows nobody.
  std::optional<FollowPosition> follow_position() const;
  // Makes the next fetches ask the leader for each new high watermark at once.
  void note_consumer() { has_consumer_until_move_ = core_.moves + kMovesAfterConsumer; }
  // Whether the quota of followers applies: this replica is throttled and not in sync.
  bool is_throttled() const;
  // Whether the records of the leader have to wait for that quota.
  bool must_wait_to_follow() const;

  // Appends what the leader has sent, and takes over its high watermark and log start.  It may truncate a compacted
  // log instead (hidden_divergence.h).
  Task<Result<void>> append_fetched(ByteView records, Epoch leader_epoch, Offset leader_high_watermark,
                                    Offset leader_log_start);
  // Asks the controller to compare the logs if the leader lacks committed records from `leader_end` on, and has not
  // committed others.  Returns whether to wait for that instead of truncating.
  bool objects_to(Offset leader_end, Offset leader_high_watermark, Epoch leader_epoch);
  // Removes the records that the leader does not have.  `leader_end`: its response to the last fetch.
  Task<Result<void>> truncate_diverged(storage::EpochEnd leader_end, Epoch leader_epoch);
  // Does the same with everything from `offset` on.
  Task<Result<void>> give_up_from(Offset offset, Epoch leader_epoch);
  // Removes everything from `offset` on, and keeps no remains.
  Task<Result<void>> truncate_to(Offset offset, Epoch leader_epoch);
  // Removes everything: the leader's log begins at `offset`, above the end of this one.
  Task<Result<void>> restart_at(Offset offset, Epoch leader_epoch);
  // Removes everything, and continues after records that are in the remote store.
  Task<Result<void>> start_after(storage::LogPrefix prefix, Epoch leader_epoch);

  // Stores in a compacted log that it lacks no deletion, if that is known.  Returns when to call it again.
  Task<std::optional<std::int64_t>> note_all_deletions();

  // Begins RemoteLogs::rebuild_follower() in the background.  Returns false if the broker has no tiered storage.
  bool begin_rebuild(Epoch leader_epoch, Offset leader_log_start);
  // Returns whether that is running.  The partition must not be fetched meanwhile.
  bool is_rebuilding() const { return rebuilds_in_ == core_.state.leader_epoch(); }

 private:
  // A waiting consumer reads again after each move, so this many without a read mean that none is left.
  static constexpr std::uint64_t kMovesAfterConsumer = 64;

  bool follows_in(Epoch leader_epoch) const;
  Task<void> rebuild(Epoch leader_epoch, Offset leader_log_start);
  Task<void> note_restart();
  bool has_all_deletions();
  Task<std::optional<Offset>> find_unreliable_part(ByteView records, Epoch leader_epoch, Offset leader_high_watermark);

  PartitionCore& core_;
  PartitionFailures& failures_;
  std::uint64_t has_consumer_until_move_ = 0;
  std::optional<Epoch> rebuilds_in_;
  std::optional<Epoch> agrees_in_;                      // The leader of this epoch has accepted the end of the log.
  std::optional<std::pair<Epoch, Instant>> objection_;  // The first since then.
  bool has_all_deletions_ = false;                      // See has_all_deletions().
};

}  // namespace muir::server
