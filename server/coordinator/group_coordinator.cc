#include "server/coordinator/group_coordinator.h"

#include "server/coordinator/group_kinds.h"
#include "server/runtime/log.h"
#include "server/runtime/yield_to_loop.h"
#include "wire/base/uuid.h"

namespace muir::server {
namespace {

Task<void> delete_offsets_in(StateMachinePartition& partition, const Uuid& topic_id, std::string_view topic) {
  if (!partition.is_active()) co_return;
  auto& machine = static_cast<GroupMachine&>(partition.machine());
  if (machine.offsets().of_topic(topic).empty()) co_return;
  StateMachinePartition::Decide decide = [&](Moment, Effects& effects) {
    machine.delete_topics_offsets(topic, topic_id, effects);
  };
  const auto error = co_await partition.execute(std::move(decide));
  if (error != wire::ErrorCode::NONE) {
    log_warn("Failed to delete offsets of deleted topic", field("topic", topic), field("error", wire::name(error)));
  }
}

}  // namespace

GroupCoordinator::Settings GroupCoordinator::Settings::from(const BrokerConfig& config) {
  Settings settings;
  settings.groups.session_timeout_min = config.group_min_session_timeout_ms;
  settings.groups.session_timeout_max = config.group_max_session_timeout_ms;
  settings.groups.initial_rebalance_delay = config.group_initial_rebalance_delay_ms;
  settings.groups.group_max_size = config.group_max_size;
  settings.groups.offset_metadata_max = static_cast<std::size_t>(config.offset_metadata_max_bytes);
  settings.groups.offsets_retention = config.offsets_retention_minutes;
  settings.groups.retention_check_interval = config.offsets_retention_check_interval_ms;
  settings.writes.commit_timeout = config.offsets_commit_timeout_ms;
  settings.writes.compression.type = static_cast<wire::CompressionType>(config.offsets_topic_compression_codec);
  settings.num_partitions = config.offsets_topic_num_partitions;
  return settings;
}

GroupCoordinator::GroupCoordinator(HostedReplicas& replicas, NodeId node_id, Settings settings,
                                   const GroupCluster& cluster)
    : CoordinatorHost(replicas, node_id, {kOffsetsTopic, settings.num_partitions, settings.writes},
                      [this] { return make_group_machine(settings_, cluster_); }),
      settings_(settings.groups),
      cluster_(cluster) {}

Task<wire::ErrorCode> GroupCoordinator::end_transaction(PartitionKey key, TransactionMarker marker) {
  const auto hosted = partitions().find_hosted(key);
  if (!hosted) co_return wire::ErrorCode::NOT_COORDINATOR;
  co_return co_await hosted->end_transaction(marker);
}

Task<void> GroupCoordinator::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  co_await CoordinatorHost::apply(std::move(image), changes);
  constexpr std::size_t kTopicMicroseconds = 8;
  TurnBudget budget;
  for (const auto& [id, name] : changes.deleted_topics) {
    if (budget.is_spent(kTopicMicroseconds)) co_await budget.next();
    co_await delete_offsets(id, name.name);
  }
}

Task<void> GroupCoordinator::delete_offsets(const Uuid& topic_id, std::string_view topic) {
  const auto visit = [&](StateMachinePartition& partition) { return delete_offsets_in(partition, topic_id, topic); };
  co_await partitions().for_each(visit);
}

}  // namespace muir::server
