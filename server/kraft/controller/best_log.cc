#include "server/kraft/controller/best_log.h"

#include <algorithm>

#include "server/kraft/controller/reported_logs.h"

namespace muir::server {
namespace {

// A later epoch alone proves nothing: its leader may have ended before it committed a record, and the next one may have
// committed older records that this log lacks.  So the log must continue the other one, or be committed beyond the
// point where they differ.
bool is_better_log(const LogReport& log, const LogReport& other) {
  if (!is_later(log, other)) return false;
  if (log.epochs.empty() || other.epochs.empty()) return true;
  const Epoch last_of_other = other.epochs.back().epoch;
  const auto later = std::ranges::upper_bound(log.epochs, last_of_other, {}, &LogReport::EpochStart::epoch);
  if (later == log.epochs.end() || later->offset >= other.end_offset) return true;
  // If both claim to be committed there, the epoch may be damaged: no checksum covers it.
  return log.committed_end > later->offset && other.committed_end <= later->offset;
}

bool is_worth_waiting_for(const DecideContext& context, NodeId broker, Instant since) {
  if (!context.heartbeats.has_valid_session(broker, context.request.now)) return false;
  const auto& session = context.heartbeats.brokers().at(broker);
  const bool is_loading = session.is_fenced && session.metadata_offset < 0;
  return context.request.now - since < (is_loading ? kLoadingBrokerWaitMax : kLogReportWaitMax);
}

}  // namespace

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
  for (const NodeId replica : replicas) {
    if (!reports_logs(image.cluster, replica)) continue;
    const auto* const report = context.report_of(replica, key);
    if (report == nullptr && is_worth_waiting_for(context, replica, of_last_leader->since)) return kNoNode;
    if (report != nullptr) committed_end = std::max(committed_end, report->log.committed_end);
    const bool is_running = context.heartbeats.has_valid_session(replica, context.request.now);
    if (report == nullptr || report->log.end_offset == kNoOffset || !is_running) {
      has_unseen_log = true;
    } else if (is_better_log(report->log, *best_log)) {
      best = replica;
      best_log = &report->log;
    }
  }
  return has_unseen_log && best_log->end_offset < committed_end ? kNoNode : best;
}

}  // namespace muir::server
