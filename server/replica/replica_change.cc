#include "server/replica/replica_change.h"

#include "server/replica/directories/storage_wait.h"
#include "server/replica/partitions/future_replica.h"
#include "server/replica/partitions/returned_replicas.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

Task<DeletedLog> delete_future(std::shared_ptr<FutureReplica> future) {
  DeletedLog deleted{future->log().directory(), "", future->log().config().file_delete_delay_ms};
  const auto renamed = co_await future->discard();
  if (renamed) deleted.renamed_to = *renamed;
  co_return deleted;
}

Task<DeletedLog> delete_replica(std::shared_ptr<Partition> partition, ReplicaErrc why, std::string kept_as) {
  partition->stop(why);
  const auto log = partition->shared_log();
  co_await complete_kept_log(partition->id(), *log, kept_as.empty());
  DeletedLog deleted{partition->log().directory(), "", partition->log().config().file_delete_delay_ms};
  const auto renamed = co_await partition->delete_log(std::move(kept_as));
  if (renamed) {
    deleted.renamed_to = *renamed;
    log_info("Deleted partition", field("partition", partition->id().to_string()), field("removed_from", *renamed));
  } else {
    log_error("Failed to delete partition", field("partition", partition->id().to_string()),
              field("error", renamed.error().message()));
  }
  co_return deleted;
}

using NewFollowers = std::vector<std::shared_ptr<Partition>>;

// A fetcher interrupts its request for a new partition, and then sends all of its partitions again.  So it gets the new
// ones together, and not one after each change of a role.
Task<void> begin_following(const PartitionHost& host, NewFollowers& followers) {
  TurnBudget budget;
  for (const auto& partition : followers) {
    if (budget.is_spent(1)) co_await budget.next();
    host.follow(partition);
  }
  followers.clear();
}

Task<void> host_replica(ShardReplicas& replicas, const PartitionHost& host, ReplicaChange& change, NodeId self,
                        NewFollowers& followers) {
  std::shared_ptr<Partition> partition;
  if (change.log) {
    partition = std::make_shared<Partition>(change.id, host, std::move(change.log->log), change.min_insync_replicas,
                                            change.log->high_watermark);
    partition->set_throttled(change.throttled);
    replicas.host(partition);
  } else if (const auto hosted = replicas.get(change.id.key)) {
    partition = *hosted;
  } else {
    const Error cause = change.open_error ? change.open_error : hosted.error();
    log_error("Took partition offline", field("partition", change.id.to_string()), field("error", cause.message()));
    replicas.mark_offline(change.id.key);
    co_return;
  }
  const bool leads = change.registration.leader == self;
  Result<void> became = ok();
  if (leads) {
    became = co_await partition->roles().become_leader(change.registration);
  } else {
    became = co_await partition->roles().become_follower(change.registration);
  }
  if (became) partition->recopier().restore_gaps();
  if (became && !leads && host.follow) followers.push_back(partition);
  if (!became)
    log_error("Failed to change role of replica", field("partition", change.id.to_string()),
              field("error", became.error().message()));
  else
    log_debug("Changed role of replica", field("partition", change.id.to_string()),
              field("role", leads ? "leader" : "follower"),
              field("leader_epoch", change.registration.leader_epoch.value),
              field("log_end_offset", partition->log().log_end_offset().value));
}

}  // namespace

storage::PartitionRegistration replication_of(const PartitionRegistration& registration) {
  return {registration.leader, registration.leader_epoch,    registration.partition_epoch,  registration.replicas,
          registration.isr,    registration.adding_replicas, registration.removing_replicas};
}

Task<std::vector<DeletedLog>> apply_at_home(ShardReplicas& replicas, const PartitionHost& host,
                                            std::vector<ReplicaChange>& changes, NodeId self) {
  constexpr std::size_t kChangeMicroseconds = 32;
  TurnBudget budget;
  std::vector<DeletedLog> deleted;
  NewFollowers followers;
  for (ReplicaChange& change : changes) {
    if (budget.is_spent(kChangeMicroseconds)) co_await budget.next();
    StorageWait waiting(host.shard.clock().now());
    if (change.kind == ReplicaChange::Kind::host) {
      co_await host_replica(replicas, host, change, self, followers);
      continue;
    }
    const bool gone = change.kind == ReplicaChange::Kind::remove;
    const auto partition = replicas.forget(change.id.key);
    if (!gone) replicas.mark_remote(change.id.key);
    if (partition == nullptr) continue;
    co_await begin_following(host, followers);  // Producers must not wait for the syncs of deletions.
    const auto why = gone ? ReplicaErrc::unknown_topic_or_partition : ReplicaErrc::not_leader_or_follower;
    const std::string kept_as = gone && change.note ? change.note->topic : "";
    auto log = co_await delete_replica(partition, why, kept_as);
    deleted.push_back(std::move(log));
    const auto future = co_await partition->mover().give_up_future();
    if (future == nullptr) continue;
    auto future_log = co_await delete_future(future);
    deleted.push_back(std::move(future_log));
  }
  co_await begin_following(host, followers);
  co_return deleted;
}

}  // namespace muir::server
