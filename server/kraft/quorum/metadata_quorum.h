#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "server/kraft/quorum/metadata_log.h"
#include "server/kraft/quorum/quorum_description.h"
#include "server/kraft/quorum/quorum_inbox.h"
#include "server/kraft/quorum/quorum_network.h"
#include "server/metadata/metadata_listener.h"
#include "storage/raft/quorum_state.h"
#include "wire/base/bytes.h"
#include "wire/base/clock.h"
#include "wire/base/result.h"
#include "wire/base/task.h"

namespace muir::server {

struct BrokerConfig;

// Where the records of one append() will stand.
struct AppendedRange {
  Offset base_offset;
  Offset end_offset;  // Exclusive.
};

// What a controller that is to become a voter has responded to ApiVersions.
struct ProbedVoter {
  std::string failure;                        // Why there is no response.  Empty: there is one.
  storage::KRaftVersionRange kraft_versions;  // 0 to 0 if it names none.
};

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
//   (*quorum)->set_waker([&] { post([&] { quorum->poll(); }); });    // Never calls poll() itself: later, this thread.
//   (*quorum)->add_listener(controller);
//   tasks.spawn("metadata quorum", serve(**quorum));                 // Awaits run(): elects, replays, then serves.
//   const auto range = (*quorum)->append(epoch, records, true);      // At once; apply the records now.
//   const auto committed = co_await (*quorum)->committed(range->end_offset);
class MetadataQuorum {
 public:
  // Waiting appends are bounded: beyond this append() fails with too_many_records.
  static constexpr std::size_t kQueuedBytesMax = 64 << 20;

  struct Params {
    MetadataLog::Params log;
    storage::QuorumConfig quorum;

    // `metadata_directory_id`: the id of metadata.log.dir, by which the quorum knows this voter.
    static Params from(const BrokerConfig& config, const Uuid& metadata_directory_id);
  };

  // Fails as MetadataLog::open.
  static Result<std::unique_ptr<MetadataQuorum>> open(storage::Disk& disk, Params params, const Clock& clock);
  ~MetadataQuorum();

  // Before run() only: what a start-up looks at first (stored_metadata.h).
  MetadataLog& log() { return *log_; }

  // Hears everything from the newest snapshot on; may be called before run() or while it runs.
  void add_listener(MetadataListener& listener);

  // Takes part in the quorum until stop(), or until the disk fails or consensus finds that committed records would be
  // lost.  Called once.
  Task<Result<void>> run();
  // Resigns if it leads, syncs, closes the log; run() then ends.
  void stop();

  // `wake` asks that poll() be called soon, on this thread, from an empty stack: at the next turn of its event loop.
  // What is appended within a turn is thus written together.
  void set_waker(std::function<void()> wake) { wake_ = std::move(wake); }
  // How to reach other replicas.  Not needed by the only voter.  Before run(); outlives this.
  void set_network(QuorumNetwork& network) { network_ = &network; }
  // Told on each change of the leader, or of what is known of it.
  void set_leader_listener(std::function<void()> listener) { leader_changed_ = std::move(listener); }
  // Called after each event that may have changed this replica's role, vote or voters.
  using StateListener = std::function<void(const storage::QuorumState&)>;
  void set_state_listener(StateListener listener) { tell_state_ = std::move(listener); }
  // How the leader contacts a new voter.  Before one is added.
  using VoterProbe = std::function<Task<ProbedVoter>(storage::Endpoint)>;
  void set_voter_probe(VoterProbe probe) { probe_ = std::move(probe); }
  // For the operator: another replica breaks the protocol, or committed records are lost.
  void set_violation_listener(std::function<void(const std::string& what)> listener) { report_ = std::move(listener); }
  // For the operator: the disk is full, and changes are refused; later, there is room again.
  void set_room_listener(std::function<void(bool has_room)> listener) { room_changed_ = std::move(listener); }
  // Told the kraft.version of the log each time the high watermark advances.
  void set_version_listener(std::function<void(std::int16_t)> listener) { tell_version_ = std::move(listener); }
  // Checks committed records before the listeners get them.  Its error ends run().
  using RecordCheck = std::function<Result<void>(std::span<const ByteView> records)>;
  void set_record_check(RecordCheck check) { check_records_ = std::move(check); }
  // What opening the log has found.
  const storage::LogRecovery& recovery() const;
  // Goes on with what there is to do.  Also to be called at next_deadline().
  void poll();
  Instant next_deadline() const;

  // Appends records (whole frames) as the leader of `epoch`, and says at once where they will stand, so that they can
  // be applied before they are committed.  `atomic`: all in one batch, or batch_too_large.  Otherwise they may be cut
  // into several.  Fails with not_leader when `epoch` is not ours any more, too_many_records, log_failed.
  Result<AppendedRange> append(Epoch epoch, std::vector<OwnedBytes> records, bool atomic);

  // The newest voters of the log, committed or not, and where they stand in it; absent while only the configuration
  // names them.
  const storage::VoterSet& voters() const { return quorum_.voters().voters(); }
  std::optional<Offset> voters_offset() const { return quorum_.voters().voters_offset(); }
  // Appends other voters, as the leader.  They count as soon as they are in the log (KIP-853).  The first ones raise
  // kraft.version from 0 to 1.  A leader that is not among them resigns when they are committed.  Fails as append(),
  // and with voters_not_committed unless has_committed_epoch() and has_committed_voters(): otherwise two majorities
  // could exist that have no voter in common.
  Result<AppendedRange> append_voters(const storage::VoterSet& voters);
  // Whether this leader has committed a record of its own epoch.  No former leader can commit anything from then on.
  bool has_committed_epoch() const { return is_leader() && epoch_start_ < high_watermark_; }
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
  // Lets another voter lead.  Does nothing if this one does not.
  void resign();

  // Ends when everything below `end` is committed.  Fails with not_leader when leadership went before that: whether the
  // records survive is then for the next leader to say.
  Task<Result<void>> committed(Offset end);
  // Waits until the log end, the high watermark or the leader changes, or until `deadline`.  Returns false if this
  // replica has ended.
  Task<bool> wait_for_progress(Instant deadline);
  const Clock& clock() const { return clock_; }

  // --- other replicas
  // Handles a request.  Returns when everything that the response promises is on the disk.
  Task<storage::QuorumResponse> receive(storage::QuorumRequest request);

  struct Fetched {
    storage::QuorumFetchResponse response;
    OwnedBytes records;  // Whole batches; empty if the response is an error, or there is nothing new.
    Offset log_start_offset;
  };
  // Serves a replica that follows this log.  Waits until `deadline` for records, or for a high watermark above
  // `known_high_watermark`.
  Task<Fetched> fetch(storage::QuorumFetchRequest request, Offset known_high_watermark, Instant deadline,
                      std::uint64_t bytes_max = MetadataLog::kReadBytesMax);

  // Returns the bytes of a snapshot from `position`, at most `bytes_max`, and its size.  Fails with missing_snapshot.
  Task<Result<MetadataLog::SnapshotPart>> read_snapshot(storage::OffsetAndEpoch id, std::uint64_t position,
                                                        std::uint64_t bytes_max) {
    co_return co_await log_->read_snapshot_part(id, position, bytes_max);
  }
  // A replica that follows this leader has asked for a part of a snapshot.
  void snapshot_requested(const storage::ReplicaKey& replica) { quorum_.snapshot_requested(replica, clock_.now()); }

  // What became of the requests that went to the QuorumNetwork.
  void responded(storage::Answered request, storage::QuorumResponse response, OwnedBytes records = {});
  void request_failed(NodeId to);
  // The process of another replica has ended: nobody listens at its address.
  void process_ended(NodeId replica);
  // A part of a snapshot, or of a large response, has arrived: the time-outs begin again.
  void part_arrived(NodeId from) { quorum_.part_arrived(from, clock_.now()); }
  void snapshot_arrived(storage::OffsetAndEpoch id, OwnedBytes bytes);
  void snapshot_failed(storage::OffsetAndEpoch id);

  std::int16_t kraft_version() const { return quorum_.voters().kraft_version(); }
  // The same, including an upgrade that waits to be written.
  std::int16_t appended_kraft_version() const;
  // Whether it can lead and commit without any other node.
  bool is_only_voter() const { return quorum_.voters().voters().is_only_voter(params_.quorum.local); }
  NodeId local_id() const { return params_.quorum.local.id; }
  const storage::ReplicaKey& local_key() const { return params_.quorum.local; }
  bool is_leader() const { return leader_epoch_.has_value(); }  // And may append().
  Epoch epoch() const { return quorum_.epoch(); }
  // Who leads, as far as is known.  A leader that has resigned is none any more.
  std::optional<NodeId> leader_id() const;
  std::vector<storage::Endpoint> endpoints_of(NodeId id) const;
  Epoch twin_epoch() const { return quorum_.twin_epoch(); }
  Offset high_watermark() const { return high_watermark_; }
  Offset log_end_offset() const { return next_offset_; }
  QuorumDescription describe();

  // Snapshots.  Of the state that a listener has after on_committed() up to `id`, which is a batch's end.  Written
  // beside everything else, whole or not at all; then older snapshots and the log below them are trimmed as
  // metadata.max.retention.* say.  Fails with invalid_snapshot.
  Task<Result<void>> write_snapshot(storage::OffsetAndEpoch id, std::int64_t last_contained_timestamp_ms,
                                    std::vector<OwnedBytes> records);
  // By metadata.log.max.record.bytes.between.snapshots or metadata.log.max.snapshot.interval.ms, one is due.
  bool snapshot_is_due() const;

 private:
  struct Listening {
    MetadataListener* listener;
    std::optional<Offset> next;       // None: has heard nothing yet.
    std::optional<Epoch> told_leads;  // on_leader() was called for it.
  };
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

  MetadataQuorum(std::unique_ptr<MetadataLog> log, Params params, const Clock& clock);

  Task<Result<void>> serve();
  Task<Result<void>> carry_out_all();
  Task<Result<void>> carry_out(storage::Action action);
  Task<Result<void>> append_epoch_start(storage::AppendEpochStart opening);
  Task<Result<void>> handle_messages();
  void handle(QuorumInbox::Message message);
  Task<Result<void>> append_fetched();
  Result<void> learn_voters(const ReadBatch& batch);
  Task<Result<void>> truncate(Offset end);
  Task<Result<void>> discard_log();
  Task<Result<void>> advance_high_watermark(Offset high_watermark);
  Task<Result<void>> install_snapshot();
  void report(const storage::ReportViolation& violation) const;
  Task<Result<void>> write_queue();
  Task<Result<void>> sync();
  Task<Result<void>> sync_if_there_is_room();
  Task<Result<void>> bring_listeners_up_to_date();
  Task<Result<void>> bring_up_to_date(Listening& listening);
  Task<Result<void>> load_snapshot(Listening& listening, storage::OffsetAndEpoch id);
  Task<Result<void>> check_snapshot_id(storage::OffsetAndEpoch id);
  void deliver(Listening& listening, const ReadBatch& batch);
  void lose_leadership();
  Task<Result<void>> withdraw_queue();
  void note_room(bool has_room);
  void forget_queue();
  void finish_waiters();
  void fail_waiters(Error error);
  void enqueue(storage::Actions actions);
  bool has_work() const;
  std::int64_t wall_ms_of(std::optional<Instant> instant) const;

  std::unique_ptr<MetadataLog> log_;
  Params params_;
  storage::QuorumState quorum_;
  const Clock& clock_;

  QuorumNetwork* network_ = nullptr;
  QuorumInbox inbox_;
  QuorumInbox::Reply* reply_ = nullptr;  // Of the request that is being handled.
  OwnedBytes fetched_;                   // The records of the response that is being handled.
  std::optional<QuorumInbox::Snapshot> arrived_;
  std::function<void()> leader_changed_ = [] {};
  std::function<void(const std::string&)> report_ = [](const std::string&) {};

  std::deque<storage::Action> actions_;
  std::vector<QueuedBatch> queue_;  // Appended by the leader, not yet written.
  std::size_t queued_bytes_ = 0;
  Offset next_offset_;  // The end of the log, with what is queued.
  Offset high_watermark_{0};
  std::optional<Epoch> leader_epoch_;  // None: append() fails.
  Offset epoch_start_;
  bool has_no_room_ = false;  // As the room listener was told last.
  Instant no_room_at_;
  std::deque<Listening> listeners_;
  std::vector<CommitWaiter> waiters_;
  std::function<void()> wake_ = [] {};
  std::function<void(bool)> room_changed_ = [](bool) {};
  std::unique_ptr<Completion<bool>> idle_;  // run() waits here for something to do.
  bool listeners_are_behind_ = false;
  bool has_failed_ = false;
  bool is_stopping_ = false;
  bool has_started_ = false;

  std::uint64_t bytes_since_snapshot_ = 0;
  Instant last_snapshot_at_;

  std::function<void(std::int16_t)> tell_version_ = [](std::int16_t) {};
  RecordCheck check_records_ = [](std::span<const ByteView>) -> Result<void> { return ok(); };
  std::map<NodeId, storage::Voter> reports_;  // Sent by static voters while this node leads.
  Offset appended_voters_end_{0};             // Of the last append_voters() that was not withdrawn.
  VoterProbe probe_;
  bool is_probing_ = false;
  StateListener tell_state_ = [](const storage::QuorumState&) {};
};

}  // namespace muir::server
