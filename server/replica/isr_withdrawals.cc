#include "server/replica/isr_withdrawals.h"

#include "server/metadata/image/log_report.h"
#include "server/replica/partitions/future_replica.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

// The controller elects with the directories that it knew before a request.  If all replicas withdrew at the same time,
// only the second report gives the partition a leader again.
constexpr int kReports = 2;

// Returns the log directory that the controller has to know.  At the end of a move that is the new one.
Task<Result<std::string>> log_dir_of(Partition& partition) {
  const auto& future = partition.mover().future();
  co_return LogManager::dir_of((future && future->is_assigned ? future->log() : partition.log()).directory());
}

constexpr int kWithholdAttempts = 5;

// The registration as after an unclean shutdown has removed the broker from all other ISRs, and from all ELRs.
bool would_be_elected(const PartitionRegistration& partition, NodeId self) {
  return partition.replicas.size() > 1 && contains(partition.replicas, self) && !partition.has_leader() &&
         (contains(partition.isr, self) || contains(partition.last_known_elr, self));
}

// Returns whether the partition waits for a replica that may have more records than this one.
Task<Result<bool>> awaits_other_replica(Partition& partition) {
  const auto& registration = partition.state().registration();
  const bool are_all_offline = registration.offline_replicas.size() == registration.replicas.size();
  co_return !are_all_offline && registration.leader == kNoNode;
}

// Returns whether all nodes take part in the election of the best log (ADR 133).
bool compares_logs(const ClusterImage& cluster) {
  for (const auto& [id, controller] : cluster.controllers())
    if (!controller->features.contains(kLogReportsFeature)) return false;
  for (const auto& [id, broker] : cluster.brokers())
    if (!broker->features.contains(kLogReportsFeature)) return false;
  return cluster.controllers().size() > 0;
}

}  // namespace

Task<Result<void>> IsrWithdrawals::withhold_incomplete(MetadataImagePtr image, NodeId self) {
  if (compares_logs(image->cluster)) co_return ok();
  for (const storage::PartitionName& name : logs_.incomplete_logs()) {
    const TopicImage* const topic = image->topics.find(StoredTopicView(name.topic));
    const PartitionRegistration* const partition = topic == nullptr ? nullptr : topic->partition(name.partition);
    if (partition == nullptr || !would_be_elected(*partition, self)) continue;
    log_error("Refusing to lead a partition whose log has lost records: it may need an unclean election",
              field("topic", name.topic), field("partition", name.partition.value));
    const PartitionKey key{topic->id, name.partition};
    const bool is_accepted = co_await withhold(key);
    if (!is_accepted) co_return ReplicaErrc::request_timed_out;
  }
  co_return ok();
}

Task<bool> IsrWithdrawals::withhold(PartitionKey key) {
  withheld_.insert(key);
  for (int attempt = 0; attempt < kWithholdAttempts; ++attempt) {
    const bool is_accepted = co_await assign_(key, kLostDirectory);
    if (is_accepted) co_return true;
    const bool may_retry = co_await pauses_.sleep(kRetryPause);
    if (!may_retry) break;
  }
  co_return false;
}

Task<void> IsrWithdrawals::withdraw(TopicIdPartition id) {
  log_warn("Leaving the ISR because the replica cannot store or read records", field("partition", id.to_string()));
  const bool is_accepted = co_await assign_(id.key, kLostDirectory);
  if (!is_accepted) log_warn("Failed to leave the ISR", field("partition", id.to_string()));
}

Task<void> IsrWithdrawals::restore_directory(PartitionKey key) {
  if (withheld_.contains(key)) {
    const auto awaits = co_await replicas_.on_partition(key, &awaits_other_replica);
    if (awaits && *awaits) co_return;  // The next change of the partition calls this again.
    withheld_.erase(key);
  }
  for (int accepted = 0; accepted < kReports;) {
    const auto path = co_await replicas_.on_partition(key, &log_dir_of);
    const auto directory = path ? logs_.dir_id(*path) : std::nullopt;
    if (!directory) co_return;  // The replica is deleted or offline.
    const bool is_accepted = co_await assign_(key, *directory);
    if (is_accepted) {
      ++accepted;
      continue;
    }
    const bool may_retry = co_await pauses_.sleep(kRetryPause);
    if (!may_retry) co_return;
  }
}

}  // namespace muir::server
