#pragma once

#include <map>
#include <vector>

#include "server/kraft/quorum/quorum_core.h"

namespace muir::server {

// Where the records of one append() will stand.
struct AppendedRange {
  Offset base_offset;
  Offset end_offset;  // Exclusive.
};

// Queues and writes the records and voter sets that the leader appends, and tells who waits when they are committed.
// Owner: the MetadataQuorum.
class QuorumLeader {
 public:
  // Waiting appends are bounded: beyond this append() fails with too_many_records.
  static constexpr std::size_t kQueuedBytesMax = 64 << 20;

  explicit QuorumLeader(QuorumCore& core) : core_(core) {}
  ~QuorumLeader() { CHECK(waiters_.empty()); }

  // Appends records (whole frames) as the leader of `epoch`, and says at once where they will stand, so that they can
  // be applied before they are committed.  `atomic`: all in one batch, or batch_too_large.  Otherwise they may be cut
  // into several.  Fails with not_leader when `epoch` is not ours any more, too_many_records, log_failed.
  Result<AppendedRange> append(Epoch epoch, std::vector<OwnedBytes> records, bool atomic);
  // Ends when everything below `end` is committed.  Fails with not_leader when leadership went before that: whether the
  // records survive is then for the next leader to say.
  Task<Result<void>> committed(Offset end);

  // Appends other voters, as the leader.  They count as soon as they are in the log (KIP-853).  The first ones raise
  // kraft.version from 0 to 1.  A leader that is not among them resigns when they are committed.  Fails as append(),
  // and with voters_not_committed unless has_committed_epoch() and has_committed_voters(): otherwise two majorities
  // could exist that have no voter in common.
  Result<AppendedRange> append_voters(const storage::VoterSet& voters);
  // Whether this leader has committed a record of its own epoch.  No former leader can commit anything from then on.
  bool has_committed_epoch() const { return core_.leader_epoch && core_.epoch_start < core_.high_watermark; }
  // Whether the newest voters are committed, including those that wait to be written.
  bool has_committed_voters() const;
  // Contacts a controller that is to become a voter.  One at a time.
  Task<ProbedVoter> probe_voter(storage::Endpoint endpoint);
  bool is_probing_voter() const { return is_probing_; }
  // At kraft.version 0 the log has no voters.  Each reports its directory and its endpoints to every new leader.
  void note_report(storage::Voter voter) { reports_.insert_or_assign(voter.key.id, std::move(voter)); }
  // Returns the voters for an upgrade to kraft.version 1.  Absent at that version, and until every voter has reported
  // that it supports it.
  std::optional<storage::VoterSet> reported_voters() const;
  // Returns kraft.version, including an upgrade that waits to be written.
  std::int16_t appended_kraft_version() const;

 private:
  friend class MetadataQuorum;  // Its loop writes the queue, and reports commits and the end of the leadership.

  struct QueuedBatch {
    Offset base_offset;
    Offset end_offset;
    OwnedBytes bytes;
    bool is_control = false;
  };
  struct CommitWaiter {
    Offset end;
    Completion<Result<void>>* done;
  };

  // Writes all queued batches, and does not sync them.  Fails with disk_full, after which the queue is withdrawn.
  Task<Result<void>> write_queue();
  void forget_queue();
  void finish_waiters();
  void fail_waiters(Error error);

  QuorumCore& core_;
  std::vector<QueuedBatch> queue_;  // Appended by the leader, not yet written.
  std::size_t queued_bytes_ = 0;
  std::vector<CommitWaiter> waiters_;
  std::map<NodeId, storage::Voter> reports_;  // Sent by static voters while this node leads.
  Offset appended_voters_end_{0};             // Of the last append_voters() that was not withdrawn.
  bool is_probing_ = false;
};

}  // namespace muir::server
