#pragma once

#include "server/kraft/quorum/metadata_replay.h"
#include "server/kraft/quorum/quorum_description.h"
#include "server/kraft/quorum/quorum_leader.h"
#include "server/kraft/quorum/quorum_replicas.h"
#include "server/kraft/quorum/quorum_snapshots.h"

namespace muir::server {

// This node's replica of the metadata log: consensus (storage/raft) brought together with its files (MetadataLog).  It
// has no thread and no timer: run() is one coroutine on the controller's thread that does everything that waits for the
// disk, one thing at a time, in the order consensus demands; poll() lets it go on, and tells it the time.
//
// Records are appended in batches of at most 8 MiB, all that are waiting by one write and one sync; nothing counts that
// is not on the disk.  When the disk fails, nothing is appended or committed any more: run() ends with the reason, and
// the process must stop.  When it is merely full, what waits is withdrawn, and the next append is tried as if nothing
// had been.
//
//   auto quorum = MetadataQuorum::open(disk, params, clock);         // Blocking: on the pool, or at start-up.
//   (*quorum)->hooks().wake = [&] { post([&] { quorum->poll(); }); }; // Never calls poll() itself: later, this thread.
//   (*quorum)->replay().add_listener(controller);
//   tasks.spawn("metadata quorum", serve(**quorum));                 // Awaits run(): elects, replays, then serves.
//   const auto range = (*quorum)->leader().append(epoch, records, true);  // At once; apply the records now.
//   const auto committed = co_await (*quorum)->leader().committed(range->end_offset);
class MetadataQuorum {
 public:
  // Fails as MetadataLog::open.
  static Result<std::unique_ptr<MetadataQuorum>> open(storage::Disk& disk, QuorumParams params, const Clock& clock);

  // Before run() only: what a start-up looks at first (stored_metadata.h).
  MetadataLog& log() { return *core_.log; }
  QuorumHooks& hooks() { return core_.hooks; }
  MetadataReplay& replay() { return replay_; }
  QuorumLeader& leader() { return leader_; }
  const QuorumLeader& leader() const { return leader_; }
  QuorumReplicas& replicas() { return replicas_; }
  QuorumSnapshots& snapshots() { return snapshots_; }

  // Takes part in the quorum until stop(), or until the disk fails or consensus finds that committed records would be
  // lost.  Called once.
  Task<Result<void>> run();
  // Resigns if it leads, syncs, closes the log; run() then ends.
  void stop();
  // Goes on with what there is to do.  Also to be called at next_deadline().
  void poll();
  Instant next_deadline() const;
  // Lets another voter lead.  Does nothing if this one does not.
  void resign();

  // Returns the newest voters of the log, committed or not.
  const storage::VoterSet& voters() const { return core_.state.voters().voters(); }
  // Returns their offset in the log, unless only the configuration names them.
  std::optional<Offset> voters_offset() const { return core_.state.voters().voters_offset(); }
  std::int16_t kraft_version() const { return core_.state.voters().kraft_version(); }
  // Whether it can lead and commit without any other node.
  bool is_only_voter() const { return voters().is_only_voter(local_key()); }
  NodeId local_id() const { return local_key().id; }
  const storage::ReplicaKey& local_key() const { return core_.params.quorum.local; }
  bool is_leader() const { return core_.leader_epoch.has_value(); }  // And may append.
  Epoch epoch() const { return core_.state.epoch(); }
  std::optional<NodeId> leader_id() const { return core_.leader_id(); }
  std::vector<storage::Endpoint> endpoints_of(NodeId id) const;
  Epoch twin_epoch() const { return core_.state.twin_epoch(); }
  Offset high_watermark() const { return core_.high_watermark; }
  Offset log_end_offset() const { return core_.next_offset; }
  storage::OffsetAndEpoch end_of_epoch(Epoch epoch) const { return core_.state.log().end_of_epoch(epoch); }
  const Clock& clock() const { return core_.clock; }
  QuorumDescription describe();

 private:
  MetadataQuorum(std::unique_ptr<MetadataLog> log, QuorumParams params, const Clock& clock)
      : core_{std::move(log), std::move(params), clock} {}

  Task<Result<void>> serve();
  Task<Result<void>> handle_messages();
  Task<Result<void>> carry_out_all();
  Task<Result<void>> carry_out(storage::Action action);
  Task<Result<void>> append_epoch_start(storage::AppendEpochStart opening);
  Task<Result<void>> truncate(Offset end);
  Task<Result<void>> discard_log();
  Task<Result<void>> advance_high_watermark(Offset high_watermark);
  Task<Result<void>> write_queue();
  Task<Result<void>> withdraw_queue();
  void lose_leadership();

  QuorumCore core_;
  MetadataReplay replay_{core_};
  QuorumLeader leader_{core_};
  QuorumReplicas replicas_{core_};
  QuorumSnapshots snapshots_{core_};
  std::unique_ptr<Completion<bool>> idle_;  // run() waits here for something to do.
  bool has_started_ = false;
};

}  // namespace muir::server
