#include "server/broker/tenants/tenant_removal.h"

#include <vector>

#include "server/broker/share/share_services.h"
#include "server/coordinator/host/share_coordinator.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/coordinator/transaction/transaction_record.h"
#include "server/kraft/channel/controller_channel.h"
#include "server/kraft/channel/deletion_changes.h"
#include "server/metadata/state/deletions.h"
#include "server/metadata/state/internal_topics.h"
#include "server/metadata/state/protections.h"
#include "server/metadata/state/state_catalog.h"
#include "server/replica/partitions/partition.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/tenancy/tenant/owned_topics.h"
#include "storage/log/files/log_directory.h"
#include "wire/base/task_group.h"

namespace muir::server {
namespace {

// Limits one step, so that it stays below the controller's limit of records and does not delay the other work for long.
constexpr std::size_t kRemovedAtOnceMax = 1000;
constexpr std::int32_t kTimeoutMs = 10'000;

void note_failure(std::string_view what, std::string_view why) {
  static thread_local LogRateLimiter limiter;
  if (limiter.admits(Shard::current()->clock().now()))
    log_warn("Failed to remove a part of a deleted tenant", field("what", what), field("why", why));
}

Task<void> delete_topics(ControllerChannel& controller, const MetadataImage& image, const std::string& prefix) {
  wire::DeleteTopicsRequest request;
  request.timeout_ms = kTimeoutMs;
  for (const TopicImage* const topic : topics_with_prefix(image, prefix))
    if (request.topics.size() < kRemovedAtOnceMax) request.topics.emplace_back().topic_id = topic->id;
  if (request.topics.empty()) co_return;
  wire::DeleteTopicsResponse response;
  const auto reply = co_await controller.send({request, response});
  if (!reply) co_return note_failure("topics", reply.error().message());
  for (const auto& result : response.responses) {
    const bool is_removed =
        result.error_code == wire::ErrorCode::NONE || result.error_code == wire::ErrorCode::UNKNOWN_TOPIC_ID;
    if (!is_removed) co_return note_failure("topics", name(result.error_code));
  }
}

Task<void> delete_group_configs(ControllerChannel& controller, const MetadataImage& image, const std::string& prefix) {
  wire::AlterConfigsRequest request;
  for (const std::string_view group : names_with_configs(image, ConfigResourceType::GROUP, prefix)) {
    if (request.resources.size() == kRemovedAtOnceMax / 10) break;  // A group can have several settings.
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(ConfigResourceType::GROUP);
    resource.resource_name = group;
  }
  if (request.resources.empty()) co_return;
  wire::AlterConfigsResponse response;
  const auto reply = co_await controller.send({request, response});
  if (!reply) co_return note_failure("settings of groups", reply.error().message());
  for (const auto& result : response.responses)
    if (result.error_code != wire::ErrorCode::NONE)
      co_return note_failure("settings of groups", name(result.error_code));
}

// Adds the transactional ids that have this prefix.
void add_with_prefix(const TransactionMachine& machine, const std::string& prefix, std::vector<std::string>& keys) {
  const auto& map = machine.entries();
  for (auto at = map.lower_bound(prefix); at != map.end() && at->first.starts_with(prefix); ++at) {
    if (keys.size() == kRemovedAtOnceMax) return;
    keys.push_back(at->first);
  }
}

Task<bool> sweep_groups(GroupCoordinator& groups, MetadataImagePtr image, const std::string& prefix) {
  std::vector<std::string> ids;
  const auto collect = [&](const GroupMachine& machine) {
    for (GroupListing& group : machine.list(prefix)) {
      if (ids.size() < kRemovedAtOnceMax) ids.push_back(std::move(group.group_id));
    }
  };
  const bool are_loaded = co_await groups.for_each(collect);
  for (const std::string& id : ids) {
    const auto remove = [&id](GroupMachine& machine, Moment, Effects& effects) {
      return machine.delete_group(id, effects);
    };
    co_await groups.execute(image, id, remove);
  }
  co_return are_loaded&& ids.empty();
}

Task<bool> sweep_transactions(TransactionCoordinator& transactions, MetadataImagePtr image, const std::string& prefix) {
  std::vector<std::string> ids;
  const auto collect = [&](const TransactionMachine& machine) { add_with_prefix(machine, prefix, ids); };
  const bool are_loaded = co_await transactions.for_each(collect);
  for (const std::string& id : ids) {
    // Returns whether the id has an open transaction.
    const auto remove = [&id](TransactionMachine& machine, Moment, Effects& effects) {
      const TransactionMachine::Entry* const entry = machine.find(id);
      if (entry == nullptr) return false;
      // The clock of an earlier coordinator may have been ahead of this one.
      if (entry->metadata.has_expired(entry->metadata.last_update_ms, 0))
        effects.records.push_back(transaction_tombstone(id));
      return entry->metadata.state == TransactionState::ongoing;
    };
    const auto is_open = co_await transactions.execute(image, id, remove);
    const InitCommand fence{.transactional_id = id, .timeout_ms = 1};
    if (is_open.value) co_await transactions.init_producer_id(fence);
  }
  co_return are_loaded&& ids.empty();
}

// Returns how many partition directories with this prefix it has found.  Blocks.
Result<std::int64_t> remove_unused_directories(storage::Disk& disk, const std::string& dir, const std::string& prefix) {
  using State = storage::PartitionDirectory::State;
  constexpr std::int64_t kDirectoriesAtOnceMax = 100;
  const auto names = disk.list(dir).get();
  if (!names) return names.error();
  std::int64_t found = 0, removed_count = 0;
  for (const std::string& name : *names) {
    const auto partition = name.starts_with(prefix) ? storage::parse_partition_directory(name) : std::nullopt;
    if (!partition) continue;
    ++found;
    const bool is_unused = partition->state == State::stray || partition->state == State::deleted;
    if (!is_unused || ++removed_count > kDirectoriesAtOnceMax) continue;
    const auto removed = storage::remove_partition_directory(disk, fmt::format("{}/{}", dir, name)).run_inline();
    if (!removed) return removed.error();
  }
  // A power cut must not bring them back after the deletion is reported.
  if (const auto synced = found == 0 ? disk.sync_directory(dir).get() : ok(); !synced) return synced.error();
  return found;
}

Task<void> sync_one_log(HostedReplicas& replicas, PartitionKey key, bool& are_synced) {
  const auto sync = [](Partition& partition) { return partition.flusher().sync_log(); };
  const auto synced = co_await replicas.on_partition(key, sync);
  if (!synced) note_failure("groups and transactional ids", synced.error().message());
  are_synced &= synced.has_value();
}

}  // namespace

Task<bool> sync_coordinators(HostedReplicas& replicas, MetadataImagePtr image, NodeId self) {
  bool are_synced = true;
  TaskGroup syncs;
  for (const StoredTopic& name : kCoordinatorTopics) {
    const TopicImage* const topic = image->topics.find(name.view());
    for (PartitionId id{0}; topic != nullptr && topic->partition(id) != nullptr; ++id.value)
      if (topic->partition(id)->leader == self)
        syncs.spawn("sync", sync_one_log(replicas, {topic->id, id}, are_synced));
  }
  co_await syncs.close();
  co_return are_synced;
}

Task<void> sweep_log_dirs(LogManager& logs, Pool& pool, std::string prefix, UsageFigures& figures) {
  figures.directories_left = figures.offline_dirs = 0;
  const std::vector<LogManager::DirStatus> dirs = logs.dirs();
  for (const LogManager::DirStatus& dir : dirs) {
    if (!dir.is_online) {
      ++figures.offline_dirs;
      continue;
    }
    const auto remove = [&] { return remove_unused_directories(logs.disk(), dir.path, prefix); };
    const auto found = co_await pool.run(remove);
    if (!found) note_failure("files", found.error().message());
    figures.directories_left += found ? *found : 1;
  }
}

Task<void> remove_from_metadata(ControllerChannel& controller, MetadataImagePtr image, std::string prefix) {
  if (image->configs.of(protections_resource(prefix, true)).contains(prefix + kSchemasTopic)) {
    DeletionChange change;
    change.protections[prefix + kSchemasTopic] = false;
    const auto changed = co_await change_deletions(controller, std::move(change));
    if (!changed) note_failure("schemas", changed.error().message);
  }
  co_await delete_topics(controller, *image, prefix);
  co_await delete_group_configs(controller, *image, prefix);
  DeletionChange purge;
  for (const DeletionEntry& entry : deletions_with_prefix(*image, prefix))
    if (purge.purged.size() < kRemovedAtOnceMax) purge.purged.push_back(entry.id);
  if (!resources_left_of(*image, prefix).empty()) purge.removed_prefix = prefix;
  if (purge.purged.empty() && purge.removed_prefix.empty()) co_return;
  const auto purged = co_await change_deletions(controller, std::move(purge));
  if (!purged) note_failure("deleted topics", purged.error().message);
}

Task<bool> are_coordinators_settled(BrokerServices& broker) {
  bool are_settled = co_await broker.transactions.partitions().are_settled();
  if (are_settled) are_settled = co_await broker.groups.partitions().are_settled();
  if (are_settled) are_settled = co_await broker.shares.coordinator->partitions().are_settled();
  co_return are_settled;
}

Task<bool> sweep_coordinators(BrokerServices& broker, MetadataImagePtr image, std::string prefix) {
  const bool has_no_transactions = co_await sweep_transactions(broker.transactions, image, prefix);
  const bool has_no_groups = co_await sweep_groups(broker.groups, image, prefix);
  const auto is_owned = [&prefix](const SharePartitionKey& key) { return key.group_id.starts_with(prefix); };
  const bool has_no_share_state = co_await broker.shares.coordinator->remove_if(is_owned);
  co_return (has_no_transactions && has_no_groups && has_no_share_state);
}

}  // namespace muir::server
