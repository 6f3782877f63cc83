#include "server/kraft/controller/state/reported_logs.h"

#include <utility>

namespace muir::server {
namespace {

bool is_current_report(const MetadataImage& image, const ReplicaOnBroker& replica, const ReportedLogs::Entry& entry) {
  const BrokerRegistration* const broker = image.cluster.broker(replica.broker);
  const PartitionRegistration* const partition = image.topics.find(replica.topic_id, replica.partition);
  return broker != nullptr && broker->epoch == entry.broker_epoch && partition != nullptr && !partition->has_leader() &&
         partition->leader_epoch == entry.log.leader_epoch && contains(partition->replicas, replica.broker);
}

}  // namespace

void ReportedLogs::add(const MetadataImage& image, NodeId broker, std::int64_t broker_epoch,
                       std::vector<LogReport> reports, Instant now) {
  for (LogReport& report : reports) {
    const ReplicaOnBroker replica{broker, report.partition.topic_id, report.partition.partition};
    const Entry* const known = find(image, replica);
    Entry entry{std::move(report), broker_epoch, known == nullptr ? now : known->since, now};
    if (is_current_report(image, replica, entry)) entries_.insert_or_assign(replica, std::move(entry));
  }
}

void ReportedLogs::remove_outdated(const MetadataImage& image) {
  std::erase_if(unclean_, [&image](const PartitionKey& key) {
    const PartitionRegistration* const partition = image.topics.find(key.topic_id, key.partition);
    return partition == nullptr || partition->isr.size() == partition->replicas.size();
  });
  std::erase_if(entries_, [&image](const auto& one) { return !is_current_report(image, one.first, one.second); });
}

const ReportedLogs::Entry* ReportedLogs::find(const MetadataImage& image, const ReplicaOnBroker& replica) const {
  const auto found = entries_.find(replica);
  return found != entries_.end() && is_current_report(image, replica, found->second) ? &found->second : nullptr;
}

bool reports_logs(const ClusterImage& cluster, NodeId broker) {
  const BrokerRegistration* const registration = cluster.broker(broker);
  return registration != nullptr && registration->features.contains(kLogReportsFeature);
}

// A log whose records have all expired has no epoch.
bool is_later(const LogReport& log, const LogReport& other) {
  if (log.epochs.empty() || other.epochs.empty()) return log.end_offset > other.end_offset;
  return std::pair(log.epochs.back().epoch, log.end_offset) > std::pair(other.epochs.back().epoch, other.end_offset);
}

}  // namespace muir::server
