#include "server/kraft/controller/controller_service.h"

#include <algorithm>
#include <utility>

#include "server/errors/quorum_errc.h"
#include "server/kraft/controller/configs/system_topic_rules.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/metrics/shard_metrics.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kActivationMax{5};
constexpr std::chrono::milliseconds kActivationCheckInterval{5};
// How long an unclean election waits for reports, before it asks the brokers.
constexpr int kReportChecks = 10;
constexpr std::chrono::milliseconds kReportCheckInterval{100};
// The longest sleep of run_housekeeping().
constexpr std::chrono::seconds kIdleSleep{1};
constexpr std::chrono::seconds kSystemReplicasInterval{10};

void set_time_of_day(ControllerRequest& surroundings, const Clock& clock) {
  surroundings.wall_ms = clock.wall_ms();
  surroundings.doubted_ms = std::max<std::int64_t>(surroundings.wall_ms - clock.expiry_ms(), 0);
}

// Notes the partitions that an ElectLeaders request has given a leader.
void note_unclean_elections(const std::vector<PartitionKey>& leaderless, const MetadataImage& image,
                            ReportedLogs& logs) {
  for (const PartitionKey& key : leaderless)
    if (image.topics.find(key.topic_id, key.partition)->has_leader()) logs.note_unclean_election(key);
}

std::vector<PartitionKey> partitions_without_leader(const wire::ElectLeadersRequest* request,
                                                    const MetadataImage& image) {
  std::vector<PartitionKey> keys;
  if (request == nullptr || request->election_type == 0) return keys;
  for (const auto& [id, topic] : image.topics.by_id())
    for (const auto& [index, partition] : topic->partitions)
      if (!partition->has_leader()) keys.push_back({id, index});
  return keys;
}

bool changes_partitions(const DecisionToMake& decision) {
  return decision.request_if<wire::CreateTopicsRequest>() != nullptr ||
         decision.request_if<wire::CreatePartitionsRequest>() != nullptr ||
         decision.request_if<wire::DeleteTopicsRequest>() != nullptr;
}

std::vector<ByteView> frame_views_of(const std::vector<OwnedBytes>& frames) { return {frames.begin(), frames.end()}; }

void log_refusal(const wire::BrokerRegistrationRequest& request, std::string_view reason, Instant now) {
  thread_local LogRateLimiter limiter;
  if (!limiter.admits(now)) return;
  log_info("Rejected the registration of a broker", field("broker", request.broker_id), field("reason", reason),
           field("left_out", limiter.left_out()));
}

}  // namespace

ControllerService::ControllerService(Shard& shard, MetadataQuorum& quorum, Controller& controller, Settings settings)
    : shard_(shard), quorum_(quorum), controller_(controller), settings_(std::move(settings)) {
  using Self = ControllerService;
  using Context = const ControllerRequest&;
  const auto add = [&](std::chrono::milliseconds interval, Housekeeping (*chore)(Self&, Context)) {
    if (interval.count() > 0) chores_.push_back({interval, chore, Instant{}});
  };
  add(settings_.no_op_interval, [](Self& self, Context) { return self.controller_.no_op(); });
  add(settings_.fence_interval, [](Self& self, Context context) {
    for (const auto& [broker, epoch] : self.waiting_heartbeats_)
      self.controller_.keep_session(broker, epoch, context.now);
    return self.controller_.fence_stale_broker(context);
  });
  add(settings_.balance_interval,
      [](Self& self, Context context) { return self.controller_.balance_leaders(context); });
  add(settings_.unclean_interval, [](Self& self, Context) {
    self.is_unclean_election_due_ = true;
    return Housekeeping();
  });
  add(kSystemReplicasInterval, [](Self& self, Context context) {
    const auto request = plan_system_replicas(self.controller_.image());
    if (request.topics.empty()) return Housekeeping();
    auto decision = self.controller_.alter_partition_reassignments(context, request);
    if (!decision.records.empty())
      log_info("Adding replicas to a system topic", field("topic", request.topics.front().name));
    return Housekeeping{.records = std::move(decision.records), .is_atomic = decision.is_atomic};
  });
  constexpr std::chrono::seconds kDeletionSweepInterval{5};
  add(kDeletionSweepInterval, [](Self& self, Context context) { return self.controller_.sweep_deletions(context); });
  add(settings_.token_sweep_interval,
      [](Self& self, Context context) { return self.controller_.sweep_expired_tokens(context); });
}

Task<Result<Committed>> ControllerService::submit(DecisionToMake decision, ControllerRequest surroundings) {
  surroundings.now = shard_.clock().now();  // When it was queued.
  co_return co_await call(shard_, [this, decision, surroundings] { return decide_at_home(decision, surroundings); });
}

Task<Result<Committed>> ControllerService::decide_at_home(DecisionToMake to_make, ControllerRequest surroundings) {
  const auto* const heartbeat = to_make.request_if<wire::BrokerHeartbeatRequest>();
  // A new leader becomes active when its epoch is committed.  A broker in its process has no other one to turn to.
  const auto is_activating = [this] {
    return !is_active() && !is_stopping_ && quorum_.leader_id() == quorum_.local_id();
  };
  while (surroundings.is_forwarded && is_activating() && shard_.clock().now() < surroundings.now + kActivationMax)
    co_await sleep_until(shard_.clock().now() + kActivationCheckInterval);
  LogEnds log_ends;
  if (const auto* const election = to_make.request_if<wire::ElectLeadersRequest>())
    log_ends = co_await log_ends_for(election);
  surroundings.log_ends = &log_ends;
  surroundings.reported_logs = &reported_logs_;
  // A failed commit makes room as well: its records are withdrawn.
  while (heartbeat == nullptr && is_active() && controller_.is_full())
    static_cast<void>(co_await commit_up_to(applied_end_));
  if (!is_active()) co_return QuorumErrc::not_leader;
  if (surroundings.permissions != nullptr && !surroundings.permissions->hold_in(controller_.image()))
    co_return QuorumErrc::access_ended;
  const Instant queued_at = std::exchange(surroundings.now, shard_.clock().now());
  record(Measure::controller_queue, surroundings.now - queued_at);
  set_time_of_day(surroundings, shard_.clock());
  surroundings.next_offset = quorum_.log_end_offset();
  const auto reported_voters = quorum_.leader().reported_voters();
  surroundings.kraft_version = quorum_.leader().appended_kraft_version();
  surroundings.can_upgrade_kraft_version = reported_voters.has_value();
  if (const auto* const change = to_make.request_if<wire::AlterPartitionRequest>()) take_log_reports(*change);
  const auto leaderless =
      partitions_without_leader(to_make.request_if<wire::ElectLeadersRequest>(), controller_.image());
  Decision<> decision = to_make.make(controller_, surroundings);
  const auto* const registration = to_make.request_if<wire::BrokerRegistrationRequest>();
  if (registration != nullptr && decision.records.empty())
    log_refusal(*registration, decision.reason, surroundings.now);
  if (decision.upgrades_kraft_version) {
    const auto appended = quorum_.leader().append_voters(*reported_voters);
    if (!appended) co_return appended.error();
  }
  Committed result{std::move(decision.texts), std::nullopt};
  if (!decision.records.empty()) {
    const auto appended = append(std::move(decision.records), decision.is_atomic, decision.reason);
    if (!appended) co_return appended.error();
    result.end = applied_end_;
    note_unclean_elections(leaderless, controller_.image(), reported_logs_);
  }
  // A decision without records is a read, but it may have read uncommitted state.
  const Offset read_end = applied_end_;
  const Instant decided_at = shard_.clock().now();
  record(Measure::controller_processing, decided_at - surroundings.now);
  auto commit = heartbeat == nullptr ? commit_up_to(applied_end_) : commit_for(*heartbeat, result.end.has_value());
  const auto committed = co_await std::move(commit);
  if (!committed) co_return committed.error();
  if (result.end) record(Measure::metadata_commit, shard_.clock().now() - decided_at);
  // A client also uses a topic at once if another client has just created it.
  if (changes_partitions(to_make)) result.end = read_end;
  co_return std::move(result);
}

// A slow commit must not end a session: a broker sends its next heartbeat only after the response.
Task<Result<void>> ControllerService::commit_for(const wire::BrokerHeartbeatRequest& heartbeat, bool has_records) {
  const NodeId broker{heartbeat.broker_id};
  const std::int64_t epoch = heartbeat.broker_epoch;
  if (!has_records && controller_.is_settled(broker, epoch)) co_return ok();
  const auto entry = waiting_heartbeats_.emplace(broker, epoch);
  const auto committed = co_await commit_up_to(applied_end_);
  waiting_heartbeats_.erase(entry);
  controller_.keep_session(broker, epoch, shard_.clock().now());
  co_return committed;
}

void ControllerService::take_log_reports(const wire::AlterPartitionRequest& request) {
  const auto content = request.unknown_tagged_fields.find(kLogReportsTag);
  auto reports = content ? decode_log_reports(*content) : std::nullopt;
  if (!reports) return;
  reported_logs_.add(controller_.image(), NodeId{request.broker_id}, request.broker_epoch, std::move(*reports),
                     shard_.clock().now());
  is_unclean_election_due_ = true;
}

Task<LogEnds> ControllerService::log_ends_for(const wire::ElectLeadersRequest* request) {
  const auto will_report = [this](const auto& one) {
    return reports_logs(controller_.image().cluster, one.first.broker);
  };
  LogEnds wanted;
  for (int checks = 0;; ++checks) {
    if (!is_active()) co_return LogEnds();
    wanted = controller_.log_ends_wanted(surroundings(), request);
    if (checks == kReportChecks || is_stopping_ || std::ranges::none_of(wanted, will_report)) break;
    co_await sleep_until(shard_.clock().now() + kReportCheckInterval);
  }
  if (wanted.empty() || !read_log_ends) co_return std::move(wanted);
  auto reading = read_log_ends(controller_.image(), std::move(wanted));
  co_return co_await std::move(reading);
}

// A task of its own, because a broker that hangs must not delay the fencing.
Task<void> ControllerService::elect_unclean_leaders() {
  is_electing_ = true;
  is_unclean_election_due_ = false;
  const LogEnds log_ends = co_await log_ends_for(nullptr);
  for (bool has_more = true; has_more && is_active() && !is_stopping_;) {
    ControllerRequest context = surroundings();
    context.log_ends = &log_ends;
    Housekeeping work = controller_.elect_unclean_leaders(context);
    has_more = work.has_more;
    if (!append(std::move(work))) break;
  }
  reported_logs_.remove_outdated(controller_.image());
  is_electing_ = false;
}

ControllerRequest ControllerService::surroundings() const {
  ControllerRequest surroundings;
  surroundings.reported_logs = &reported_logs_;
  surroundings.now = shard_.clock().now();
  set_time_of_day(surroundings, shard_.clock());
  surroundings.next_offset = quorum_.log_end_offset();
  return surroundings;
}

// Applies records of the log.  Ends the process on failure, because the state would no longer match the cluster.
void ControllerService::apply(std::span<const ByteView> frames, Offset base_offset) {
  const auto applied = controller_.apply(frames, base_offset);
  if (!applied) {
    log_error("Cannot apply metadata records", field("offset", base_offset.value),
              field("error", applied.error().message()));
  }
  CHECK(applied);
}

Result<void> ControllerService::append(std::vector<OwnedBytes> records, bool is_atomic, std::string_view reason) {
  // The log takes the frames.  Copies of them are applied, as a standby controller applies what it reads.
  const std::vector<OwnedBytes> frames = records;
  const auto range = quorum_.leader().append(*epoch_, std::move(records), is_atomic);
  if (!range) return range.error();
  const MetadataImage before = controller_.image();
  const auto views = frame_views_of(frames);
  apply(views, range->base_offset);
  applied_end_ = range->end_offset;
  if (election_log_.note(before, controller_.image(), views, reason, shard_.clock().now(), reported_logs_))
    is_unclean_election_due_ = true;
  return ok();
}

// Returns false after a failure, which it logs.
bool ControllerService::append(Housekeeping work) {
  if (work.records.empty()) return true;
  const auto appended = append(std::move(work.records), work.is_atomic, work.reason);
  thread_local LogRateLimiter limiter;
  if (!appended && limiter.admits(shard_.clock().now())) {
    log_warn("Failed to append housekeeping records", field("error", appended.error().message()),
             field("left_out", limiter.left_out()));
  }
  return appended.has_value();
}

void ControllerService::on_load_snapshot(const LoadedSnapshot& snapshot) {
  const Offset end = snapshot.id.offset;
  CHECK(controller_.load_snapshot(end, snapshot.id.epoch, snapshot.records));
  applied_end_ = end;
  committed_end_ = snapshot.id;
  committed_timestamp_ms_ = snapshot.last_contained_timestamp_ms;
}

void ControllerService::on_committed(const CommittedBatch& batch) {
  if (batch.base_offset >= applied_end_) {
    if (!batch.records.empty()) apply(batch.records, batch.base_offset);
    applied_end_ = batch.end_offset;
  }
  controller_.committed(batch.end_offset);
  committed_end_ = {batch.end_offset, batch.epoch};
  committed_timestamp_ms_ = batch.timestamp_ms;
}

void ControllerService::on_leader(Epoch epoch) {
  epoch_ = epoch;
  applied_end_ = std::max(applied_end_, quorum_.log_end_offset());
  const auto activation = controller_.activate(surroundings(), settings_.bootstrap);
  if (!activation) {
    log_error("Cannot become the active controller", field("error", activation.error().message()));
  }
  CHECK(activation);
  log_info("Became the active controller", field("epoch", epoch.value), field("records", activation->records.size()));
  if (!activation->records.empty()) CHECK(append(activation->records, activation->is_atomic, ""));
  is_unclean_election_due_ = true;  // The former controller may have left one undecided.
  for (Completion<bool>* waiting : std::exchange(waiting_until_active_, {})) waiting->complete(true);
  if (on_active) on_active();
  if (sleeping_ != nullptr) sleeping_->wake();
}

void ControllerService::on_resigned(Epoch) {
  epoch_.reset();
  reported_logs_ = ReportedLogs();
  controller_.resign();
  controller_.rollback();
  applied_end_ = committed_end_.offset;
}

void ControllerService::on_withdrawn() {
  controller_.withdraw(shard_.clock().now());
  applied_end_ = committed_end_.offset;
}

Task<void> ControllerService::until_active() {
  if (is_active() || is_stopping_) co_return;
  Completion<bool> active;
  waiting_until_active_.push_back(&active);
  co_await active;
}

Task<QuorumDescription> ControllerService::describe_quorum() {
  co_return co_await call(shard_, [this] { return describe_at_home(); });
}

Task<QuorumDescription> ControllerService::describe_at_home() { co_return quorum_.describe(); }

void ControllerService::do_due_chores(Instant now) {
  for (Due& due : chores_) {
    if (!is_active() || now < due.at) continue;
    due.at = now + due.interval;
    ControllerRequest context = surroundings();
    context.now = now;  // Sessions are extended up to this time.  The thread may have stalled in a chore since.
    Housekeeping work = due.chore(*this, context);
    if (work.has_more) due.at = now;
    append(std::move(work));
  }
  if (is_active() && is_unclean_election_due_ && !is_electing_)
    shard_.tasks().spawn("unclean elections", elect_unclean_leaders());
  election_log_.flush(now);
}

Task<void> ControllerService::run_housekeeping() {
  Instant expected = shard_.clock().now();
  while (!is_stopping_) {
    const Instant now = shard_.clock().now();
    // This thread waited for a processor or the disk.  Heartbeats that arrived meanwhile are not processed yet.
    if (now > expected) controller_.extend_sessions(now - expected, now);
    do_due_chores(now);
    if (snapshots_.is_due())
      co_await snapshots_.write(controller_.committed_image(), committed_end_, committed_timestamp_ms_);
    Instant next = now + kIdleSleep;
    for (const Due& due : chores_) {
      if (is_active()) next = std::min(next, due.at);
    }
    expected = next;
    Sleep sleep(shard_.timers(), next);
    sleeping_ = &sleep;
    co_await sleep;
    sleeping_ = nullptr;
  }
}

void ControllerService::broker_lost(NodeId broker, std::int64_t epoch) {
  if (!is_active()) return;
  controller_.broker_lost(broker, epoch);
  for (Due& due : chores_) due.at = std::min(due.at, shard_.clock().now());
  if (sleeping_ != nullptr) sleeping_->wake();
}

void ControllerService::stop() {
  is_stopping_ = true;
  for (Completion<bool>* waiting : std::exchange(waiting_until_active_, {})) waiting->complete(false);
  if (sleeping_ != nullptr) sleeping_->wake();
}

}  // namespace muir::server
