#include "server/kraft/controller/state/best_log.h"

#include <algorithm>

#include "server/kraft/controller/state/reported_logs.h"

namespace muir::server {
namespace {

// A later epoch alone proves nothing if the logs have diverged: its leader may have ended before it committed a record,
// and the next one may have committed older records.  The epoch may also be damaged, because no checksum covers it.
bool outranks_later_log(const LogReport& log, const LogReport& later, bool is_of_last_leader) {
  if (log.epochs.empty() || later.epochs.empty()) return false;
  const auto fork = std::ranges::upper_bound(later.epochs, log.epochs.back().epoch, {}, &LogReport::EpochStart::epoch);
  if (fork == later.epochs.end() || log.end_offset <= fork->offset) return false;
  if (log.end_offset < std::max(log.committed_end, later.committed_end) && log.end_offset < later.end_offset)
    return false;
  if (fork->offset < std::max(log.committed_end, later.committed_end))
    return std::min(later.committed_end, later.end_offset) < log.committed_end;
  // A last leader that lacks records of its own epoch has an old disk.
  return is_of_last_leader && later.epochs.back().epoch.value + 1 < later.leader_epoch.value;
}

bool is_better_log(const LogReport& log, const LogReport& best, bool is_best_of_last_leader) {
  if (is_later(log, best)) return !outranks_later_log(best, log, is_best_of_last_leader);
  return is_later(best, log) && outranks_later_log(log, best, false);
}

bool is_worth_waiting_for(const DecideContext& context, NodeId broker, Instant since) {
  if (!context.heartbeats.has_valid_session(broker, context.request.now)) return false;
  const auto& session = context.heartbeats.brokers().at(broker);
  const bool is_loading = session.is_fenced && session.metadata_offset < 0;
  return context.request.now - since < (is_loading ? kLoadingBrokerWaitMax : kLogReportWaitMax);
}

// Returns false if fewer replicas than a commit needs have the records in which the last leader differs from `later`.
bool may_have_committed(const DecideContext& context, const PartitionKey& key, const LogReport& later) {
  const TopicImage& topic = *context.image().topics.find(key.topic_id);
  const auto may_have_them = [&](NodeId replica) {
    const auto* const report = context.report_of(replica, key);
    return report == nullptr || report->log.end_offset == kNoOffset || outranks_later_log(report->log, later, true);
  };
  return context.min_isr(topic) <= std::ranges::count_if(topic.partition(key.partition)->replicas, may_have_them);
}

// Returns when the last of the replicas began to report.
Instant time_of_newest_report(const DecideContext& context, const PartitionKey& key, const Replicas& replicas) {
  Instant newest{};
  for (const NodeId replica : replicas)
    if (const auto* const report = context.report_of(replica, key)) newest = std::max(newest, report->since);
  return newest;
}

}  // namespace

void remove_contested_leaders(const DecideContext& context, NodeId sender, ByteView objections, RecordBatch& records) {
  for (const LogReport& objection : decode_log_reports(objections).value_or(std::vector<LogReport>())) {
    const PartitionKey& key = objection.partition;
    const PartitionRegistration* const partition = context.image().topics.find(key.topic_id, key.partition);
    if (partition == nullptr || partition->leader_epoch != objection.leader_epoch ||
        !contains(partition->replicas, sender))
      continue;
    if (!reports_logs(context.image().cluster, partition->leader)) continue;
    if (context.is_unclean_election_enabled(context.image().topics.find(key.topic_id)->name)) continue;
    if (context.request.reported_logs != nullptr && context.request.reported_logs->had_unclean_election(key)) continue;
    wire::PartitionChangeRecord record;
    record.topic_id = key.topic_id;
    record.partition_id = key.partition.value;
    record.leader = kNoNode.value;
    record.isr = {partition->leader.value};
    if (context.record_options().is_elr_enabled) {
      record.last_known_elr = std::exchange(*record.isr, {});
      record.eligible_leader_replicas.emplace();
    }
    records.add(record, partition_change_record_version(context.metadata_version()));
  }
}

NodeId choose_best_log(const DecideContext& context, const PartitionKey& key, NodeId last_leader) {
  const MetadataImage& image = context.image();
  const Replicas& replicas = image.topics.find(key.topic_id, key.partition)->replicas;
  if (replicas.size() == 1 || !reports_logs(image.cluster, last_leader)) return last_leader;
  const auto* const of_last_leader = context.report_of(last_leader, key);
  if (of_last_leader == nullptr) return kNoNode;

  NodeId best = last_leader;
  const LogReport* best_log = &of_last_leader->log;
  Offset committed_end = best_log->committed_end;
  bool has_unseen_log = false;
  const Instant newest = time_of_newest_report(context, key, replicas);
  for (const NodeId replica : replicas) {
    if (!reports_logs(image.cluster, replica)) continue;
    const auto* const report = context.report_of(replica, key);
    if (report == nullptr && is_worth_waiting_for(context, replica, of_last_leader->since)) return kNoNode;
    if (report != nullptr) committed_end = std::max(committed_end, report->log.committed_end);
    const bool is_running = context.heartbeats.has_valid_session(replica, context.request.now);
    // A process that has not repeated its report may have ended, and its disk may have changed since.
    constexpr std::chrono::seconds kRepeatTime{1};
    if (report != nullptr && report->seen + kRepeatTime < newest) {
      if (is_worth_waiting_for(context, replica, newest)) return kNoNode;
      has_unseen_log = true;
    }
    if (report == nullptr || report->log.end_offset == kNoOffset || !is_running) {
      has_unseen_log = true;
    } else if (is_better_log(report->log, *best_log,
                             best == last_leader && may_have_committed(context, key, report->log))) {
      best = replica;
      best_log = &report->log;
    }
  }
  // Without ELR the metadata does not tell a crash from a clean stop, after which there is no reason to wait.
  const bool is_early = context.record_options().is_elr_enabled &&
                        context.request.now - of_last_leader->since < context.settings.election_wait;
  return has_unseen_log && (is_early || best_log->end_offset < committed_end) ? kNoNode : best;
}

}  // namespace muir::server
