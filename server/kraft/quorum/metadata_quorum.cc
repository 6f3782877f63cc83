#include "server/kraft/quorum/metadata_quorum.h"

#include <algorithm>
#include <utility>

#include "server/errors/quorum_errc.h"
#include "server/runtime/log.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "storage/log/files/errc.h"

namespace muir::server {
namespace {

void update_metrics(const storage::QuorumState& quorum, const Clock& clock) {
  if (shard_metrics() == nullptr) return;
  ShardMetrics::Quorum& metrics = shard_metrics()->quorum;
  const storage::ElectionState election = quorum.election();
  metrics.state = quorum.is_follower() && !quorum.is_voter() ? "observer" : quorum.state_name();
  metrics.vote = election.voted ? election.voted->id : kNoNode;
  if (quorum.is_leader()) metrics.vote = *election.leader_id;
  metrics.log_end_epoch = quorum.log().end().epoch;
  if (metrics.state == "candidate" && metrics.election_began == Instant{}) metrics.election_began = clock.now();
  if (!quorum.is_leader() && !quorum.is_follower()) return;
  if (metrics.election_began != Instant{})
    record(Measure::metadata_election, clock.now() - std::exchange(metrics.election_began, {}));
  if (std::exchange(metrics.led_epoch, quorum.epoch()) != quorum.epoch()) count_event(Event::controller_elections);
}

std::int64_t wall_ms_of(std::optional<Instant> instant, const Clock& clock) {
  if (!instant) return -1;
  return clock.wall_ms() - std::chrono::duration_cast<std::chrono::milliseconds>(clock.now() - *instant).count();
}

}  // namespace

Result<std::unique_ptr<MetadataQuorum>> MetadataQuorum::open(storage::Disk& disk, QuorumParams params,
                                                             const Clock& clock) {
  auto log = MetadataLog::open(disk, params.log, clock);
  if (!log) return log.error();
  return std::unique_ptr<MetadataQuorum>(new MetadataQuorum(std::move(*log), std::move(params), clock));
}

Task<Result<void>> MetadataQuorum::run() {
  CHECK(!has_started_);
  has_started_ = true;
  const auto served = co_await serve();
  replicas_.inbox_.close();
  if (!served) {
    core_.has_failed = true;
    lose_leadership();
    co_return served.error();
  }
  co_return co_await core_.log->close();
}

Task<Result<void>> MetadataQuorum::serve() {
  // A killed process may have left records that are only in memory, and consensus counts them as being on the disk.
  const auto synced = co_await core_.log->sync();
  if (!synced && synced.error() != storage::Errc::disk_full) co_return synced.error();
  core_.enqueue(core_.state.start(core_.clock.now()));
  core_.hooks.leader_changed();  // A follower continues with the leader that it had before the restart.
  bool has_resigned = false;
  for (;;) {
    const auto done = co_await carry_out_all();
    if (!done) co_return done.error();
    const auto handled = co_await handle_messages();
    if (!handled) co_return handled.error();
    const auto written = co_await write_queue();
    if (!written) co_return written.error();
    const auto told = co_await replay_.bring_listeners_up_to_date();
    if (!told) co_return told.error();
    replicas_.inbox_.wake_fetches(
        {core_.log->end_offset(), core_.high_watermark, core_.state.epoch(), core_.state.is_leader()},
        core_.clock.now());
    if (!core_.actions.empty() || !leader_.queue_.empty() || replay_.is_behind() || !replicas_.inbox_.is_empty())
      continue;

    if (has_resigned) co_return ok();
    if (core_.is_stopping) {
      core_.enqueue(core_.state.resign(core_.clock.now()));
      has_resigned = true;
      continue;
    }
    idle_ = std::make_unique<Completion<bool>>();
    Completion<bool>& wake = *idle_;
    const bool woken = co_await wake;
    CHECK(woken);
    idle_.reset();
    core_.enqueue(core_.state.tick(core_.clock.now()));
  }
}

void MetadataQuorum::stop() {
  core_.is_stopping = true;
  core_.hooks.wake();
}

void MetadataQuorum::poll() {
  if (idle_ && !idle_->is_complete()) idle_->complete(true);
}

void MetadataQuorum::resign() {
  core_.enqueue(core_.state.resign(core_.clock.now()));
  core_.hooks.wake();
}

Instant MetadataQuorum::next_deadline() const {
  const Instant next = core_.state.next_deadline(core_.clock.now());
  return std::min(next, replicas_.inbox_.next_deadline().value_or(next));
}

std::vector<storage::Endpoint> MetadataQuorum::endpoints_of(NodeId id) const {
  return id == core_.params.quorum.local.id ? core_.params.quorum.local_endpoints : core_.state.endpoints_of(id);
}

// Handles one message after the other, because the actions of each must be complete before the next.
Task<Result<void>> MetadataQuorum::handle_messages() {
  if (replicas_.inbox_.is_empty()) co_return ok();
  while (!replicas_.inbox_.is_empty()) {
    QuorumInbox::Message message = replicas_.inbox_.take();
    std::optional<storage::QuorumResponse> refusal;
    if (const auto* request = std::get_if<QuorumInbox::Request>(&message))
      refusal = QuorumInbox::refusal_of(request->request);
    replicas_.handle(std::move(message));
    auto done = co_await carry_out_all();
    if (done && replicas_.arrived_) {
      done = co_await replicas_.install_snapshot();
      if (done) done = co_await carry_out_all();
    }
    if (done) continue;
    if (replicas_.reply_ != nullptr) std::exchange(replicas_.reply_, nullptr)->complete(std::move(*refusal));
    co_return done.error();
  }
  core_.enqueue(core_.state.tick(core_.clock.now()));  // A response makes room for the next request.
  co_return co_await carry_out_all();
}

Task<Result<void>> MetadataQuorum::carry_out_all() {
  while (!core_.actions.empty()) {
    storage::Action action = std::move(core_.actions.front());
    core_.actions.pop_front();
    const auto done = co_await carry_out(std::move(action));
    if (!done) co_return done.error();
  }
  update_metrics(core_.state, core_.clock);
  core_.hooks.state_changed(core_.state);
  co_return ok();
}

Task<Result<void>> MetadataQuorum::carry_out(storage::Action action) {
  if (auto* persist = std::get_if<storage::PersistElection>(&action)) {
    const auto& voters = core_.state.voters();
    co_return co_await core_.log->persist(persist->election, voters.kraft_version(), voters.voters());
  }
  if (auto* opening = std::get_if<storage::AppendEpochStart>(&action))
    co_return co_await append_epoch_start(std::move(*opening));
  if (std::holds_alternative<storage::AppendFetched>(action)) co_return co_await replicas_.append_fetched();
  if (auto* cut = std::get_if<storage::TruncateLog>(&action)) co_return co_await truncate(cut->end);
  if (std::holds_alternative<storage::DiscardLog>(action)) co_return co_await discard_log();
  if (auto* advance = std::get_if<storage::AdvanceHighWatermark>(&action))
    co_return co_await advance_high_watermark(advance->offset);
  if (auto* lead = std::get_if<storage::BecameLeader>(&action)) {
    core_.epoch_start = lead->start;
    core_.hooks.leader_changed();
  } else if (std::holds_alternative<storage::LeaderChanged>(action)) {
    core_.hooks.leader_changed();  // First, so that the requests that fail now are sent to the next leader.
    lose_leadership();
  } else if (auto* send = std::get_if<storage::SendRequest>(&action)) {
    auto endpoints = core_.state.endpoints_of(send->to);
    core_.hooks.network->send(std::move(*send), std::move(endpoints));
  } else if (auto* answer = std::get_if<storage::SendResponse>(&action)) {
    std::exchange(replicas_.reply_, nullptr)->complete(std::move(answer->response));
  } else if (auto* snapshot = std::get_if<storage::FetchSnapshot>(&action)) {
    core_.hooks.network->fetch_snapshot(*snapshot, core_.state.endpoints_of(snapshot->from), core_.state.epoch());
  } else if (auto* violation = std::get_if<storage::ReportViolation>(&action)) {
    core_.hooks.report_violation(violation->what);
  } else if (auto* halt = std::get_if<storage::Halt>(&action)) {
    core_.hooks.report_violation(halt->why);
    co_return QuorumErrc::committed_records_lost;
  }
  co_return ok();
}

Task<Result<void>> MetadataQuorum::advance_high_watermark(Offset high_watermark) {
  core_.high_watermark = high_watermark;
  core_.log->set_high_watermark(core_.high_watermark);
  core_.hooks.version_committed(kraft_version());
  replay_.note_commit();
  const auto told = co_await replay_.bring_listeners_up_to_date();
  if (!told) co_return told.error();
  leader_.finish_waiters();
  if (is_leader() && !core_.state.is_voter() && leader_.has_committed_voters()) resign();
  co_return ok();
}

Task<Result<void>> MetadataQuorum::append_epoch_start(storage::AppendEpochStart opening) {
  const Offset base = core_.log->end_offset();
  CHECK(base == core_.epoch_start);
  std::vector<ControlRecord> records{leader_change_record(opening)};
  if (opening.kraft_version) records.push_back(kraft_version_record(*opening.kraft_version));
  if (opening.voter_set) records.push_back(kraft_voters_record(*opening.voter_set));
  auto batch = build_control_batch(base, opening.epoch, core_.clock.wall_ms(), records);
  if (!batch) co_return batch.error();

  const auto appended = co_await core_.log->append(*batch, opening.epoch);
  if (!appended) co_return appended.error();
  core_.next_offset = core_.log->end_offset();
  core_.bytes_since_snapshot += batch->size();
  core_.state.appended(core_.next_offset, opening.epoch);
  if (opening.kraft_version) core_.state.kraft_version_appended(base + 1, *opening.kraft_version);
  if (opening.voter_set) core_.enqueue(core_.state.voters_appended(base + 2, std::move(*opening.voter_set)));
  core_.leader_epoch = opening.epoch;
  co_return co_await core_.sync();
}

Task<Result<void>> MetadataQuorum::truncate(Offset end) {
  const auto truncated = co_await core_.log->truncate(end);
  if (!truncated) co_return truncated.error();
  core_.next_offset = core_.log->end_offset();
  co_return ok();
}

Task<Result<void>> MetadataQuorum::discard_log() {
  log_warn("Discarding the metadata log, because the quorum was recovered from a controller that had less of it",
           field("end_offset", core_.log->end_offset().value), field("epoch", core_.state.epoch().value));
  const auto discarded = co_await core_.log->discard();
  if (!discarded) co_return discarded.error();
  core_.next_offset = core_.log->end_offset();
  core_.bytes_since_snapshot = 0;
  co_return ok();
}

// Writes all that was appended since the last time, with one sync.
Task<Result<void>> MetadataQuorum::write_queue() {
  if (leader_.queue_.empty()) co_return ok();
  const auto written = co_await leader_.write_queue();
  if (!written && written.error() == storage::Errc::disk_full) co_return co_await withdraw_queue();
  if (!written) co_return written;
  co_return co_await core_.sync_if_there_is_room();
}

// There is no room for a batch.  Those before it are committed; the log has nothing of it and of those behind it, and
// nobody else has heard of them: who waits is told to try again, the listeners go back to what is committed, and the
// offsets are given to others.
Task<Result<void>> MetadataQuorum::withdraw_queue() {
  core_.note_room(false);
  const auto synced = co_await core_.sync_if_there_is_room();
  if (!synced) co_return synced.error();
  const auto done = co_await carry_out_all();
  if (!done) co_return done.error();
  if (!core_.leader_epoch) co_return ok();
  leader_.forget_queue();
  replay_.tell_withdrawal();
  leader_.fail_waiters(QuorumErrc::not_leader);
  co_return ok();
}

void MetadataQuorum::lose_leadership() {
  leader_.reports_.clear();
  leader_.forget_queue();
  if (const auto led = std::exchange(core_.leader_epoch, std::nullopt)) replay_.tell_resignation(*led);
  leader_.fail_waiters(core_.has_failed ? QuorumErrc::log_failed : QuorumErrc::not_leader);
}

QuorumDescription MetadataQuorum::describe() {
  QuorumDescription description{.leader_id = core_.state.leader_id().value_or(kNoNode),
                                .leader_epoch = core_.state.epoch(),
                                .high_watermark = core_.state.high_watermark().value_or(kNoOffset)};
  for (const auto& [id, voter] : core_.state.voters().voters().by_id()) description.nodes.push_back(voter);
  storage::LeaderState* leader = core_.state.leader();
  if (leader == nullptr) return description;

  const auto replica = [&](const storage::ReplicaProgress& progress) {
    QuorumDescription::Replica described{progress.key, progress.end_offset.value_or(kNoOffset),
                                         wall_ms_of(progress.last_fetch, clock()),
                                         wall_ms_of(progress.last_caught_up, clock())};
    if (progress.key.id == core_.params.quorum.local.id) {  // Fetches from nobody, lags behind nobody.
      described.log_end_offset = core_.log->end_offset();
      described.last_fetch_timestamp_ms = described.last_caught_up_timestamp_ms = core_.clock.wall_ms();
    }
    return described;
  };
  for (const auto& voter : leader->voters()) description.voters.push_back(replica(voter));
  for (const auto& observer : leader->observers(core_.clock.now())) description.observers.push_back(replica(observer));
  return description;
}

}  // namespace muir::server
