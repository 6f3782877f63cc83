#include "server/coordinator/host/group_coordinator.h"

#include "server/coordinator/host/group_kinds.h"
#include "server/coordinator/host/record_cost.h"
#include "server/coordinator/transaction/producer_salt.h"
#include "server/metadata/links/link_record.h"
#include "server/metadata/state/deletions.h"
#include "wire/base/uuid.h"

namespace muir::server {
namespace {

Task<void> note_deleted_topics(StateMachinePartition& partition, const MetadataChanges& changes) {
  DeletedTopics& deleted = static_cast<GroupMachine&>(partition.machine()).deleted_topics();
  const Instant now = Shard::current()->clock().now();
  for (const auto& [id, topic] : changes.deleted_topics) deleted.add(topic.name, now);
  for (const auto& [id, topic] : changed_deletions(changes)) deleted.add(DeletedTopics::kept_name(id), now);
  if (changes.is_snapshot) deleted.loaded(static_cast<GroupMachine&>(partition.machine()).offsets(), now);
  partition.rearm();
  co_return;
}

// An offset without an id belongs to the first deletion after its commit.
std::string place_of_offset(const MetadataImage& image, std::string_view name, CommittedOffset& offset) {
  for (const DeletionEntry& entry :
       offset.topic_id.is_zero() ? deletions_of(image, name) : std::vector<DeletionEntry>()) {
    if (entry.is_of_records) continue;
    offset.topic_id = entry.id;
    if (entry.time_ms >= offset.commit_timestamp_ms) break;
  }
  // The offset must not expire while no member can subscribe to its topic.
  offset.commit_timestamp_ms = std::max(offset.commit_timestamp_ms, Shard::current()->clock().wall_ms());
  if (const TopicImage* const topic = image.topics.find(offset.topic_id)) return topic->name.name;
  return has_deletion(image, offset.topic_id) ? DeletedTopics::kept_name(offset.topic_id) : "";
}

void hide_stale(const DeletedTopics& deleted, const OffsetFetchCommand& command, FetchedOffsets& fetched) {
  for (FetchedOffsets::Topic& topic : fetched.topics) {
    const DeletedTopics::IsStale is_stale = deleted.test_of(topic.name);
    for (FetchedOffsets::Partition& partition : topic.partitions) {
      if (partition.committed && is_stale(*partition.committed)) partition.committed.reset();
    }
    if (!command.topics) std::erase_if(topic.partitions, [](const auto& partition) { return !partition.committed; });
  }
  if (!command.topics) std::erase_if(fetched.topics, [](const auto& topic) { return topic.partitions.empty(); });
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
                      [this] { return make_machine(); }),
      settings_(settings.groups),
      cluster_(cluster) {}

Task<CoordinatorOutcome<FetchedOffsets>> GroupCoordinator::fetch_offsets(const OffsetFetchCommand& command) {
  const MetadataImagePtr image = cluster_.image();
  const auto decide = [&command](GroupMachine& machine, Moment, Effects&) { return machine.fetch_offsets(command); };
  if (command.require_stable) return execute(image, command.group_id, decide);
  const auto query = [this, image, &command](const GroupMachine& machine) {
    FetchedOffsets fetched = machine.fetch_offsets(command);
    // A machine that has only the committed records is not told of deleted topics.
    const auto hosted = partitions().find_hosted(partitions().find_home(*image, command.group_id)->key);
    if (hosted && &machine_of(*hosted) != &machine) hide_stale(machine_of(*hosted).deleted_topics(), command, fetched);
    return fetched;
  };
  return read(image, command.group_id, query);
}

Task<wire::ErrorCode> GroupCoordinator::end_transaction(PartitionKey key, TransactionMarker marker) {
  const auto hosted = partitions().find_hosted(key);
  if (!hosted) co_return wire::ErrorCode::NOT_COORDINATOR;
  const ProducerId stored = stored_producer_id(marker.tenant_prefix, marker.producer.id);
  if (stored != marker.producer.id) {
    if (hosted->is_loading()) co_return wire::ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
    // The transaction may have begun before the tenant got its salt.  Otherwise the plain id is another producer's.
    if (machine_of(*hosted).group_of_transaction(marker.producer.id).starts_with(marker.tenant_prefix)) {
      const wire::ErrorCode error = co_await hosted->end_transaction(marker);
      if (error != wire::ErrorCode::NONE) co_return error;
    }
    marker.producer.id = stored;
  }
  co_return co_await hosted->end_transaction(marker);
}

// Offsets and markers are both salted by the partition's leader, so no marker uses older metadata than its offsets.
ProducerId GroupCoordinator::stored_producer_id(std::string_view transactional_id, ProducerId id) const {
  const std::string_view prefix = tenant_prefix_in(transactional_id);
  return prefix.empty() ? id : salted_producer_id(id, producer_id_salt(*newest_image(), prefix));
}

wire::ErrorCode GroupCoordinator::heartbeat_error(wire::ErrorCode error, std::string_view group_id,
                                                  std::int32_t member_epoch, bool is_of_tenant) const {
  if (error != wire::ErrorCode::GROUP_ID_NOT_FOUND || member_epoch <= 0) return error;
  if (rejoin_until_.load() < Shard::current()->clock().now()) return error;
  const MetadataImagePtr image = newest_image();
  const bool has_had_link = is_of_tenant && !has_had_link_of_tenants_
                                ? producer_id_salt(*image, tenant_prefix_in(group_id)) != 0
                                : producer_id_floor(*image) > 0;
  return has_had_link ? wire::ErrorCode::UNKNOWN_MEMBER_ID : error;
}

// A partition that this image assigns is not told of the deletions: its last coordinator may have seen a new topic of
// the same name already.  It finds stale offsets when it is loaded.
Task<void> GroupCoordinator::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  MetadataImagePtr previous = image;  // Freed without the lock.
  {
    const std::lock_guard lock(image_mutex_);
    image_.swap(previous);
    image_offset_ = image->last_offset.value;
  }
  if (concerns_links(changes)) {
    constexpr std::chrono::hours kRejoinTime{1};
    const Instant end = std::min<Instant>(rejoin_until_.load(), Shard::current()->clock().now() + kRejoinTime);
    rejoin_until_ = std::ranges::any_of(all_links(*image), is_defined) ? Instant::max() : end;
    if (std::ranges::any_of(all_links(*image), carries_tenants)) has_had_link_of_tenants_ = true;
  }
  if (!changes.deleted_topics.empty() || !changed_deletions(changes).empty() ||
      (changes.is_snapshot && has_deletions(*image))) {
    const auto note = [&changes](StateMachinePartition& partition) { return note_deleted_topics(partition, changes); };
    co_await partitions().for_each(note);
  }
  co_await CoordinatorHost::apply(std::move(image), changes);
}

std::unique_ptr<GroupMachine> GroupCoordinator::make_machine() const {
  auto machine = make_group_machine(settings_, cluster_);
  machine->deleted_topics().follow([this](std::string_view name) { return topic_id_of(name); });
  machine->deleted_topics().former_name_of = [this](const Uuid& id) {
    const MetadataImagePtr image = newest_image();
    return has_deletion(*image, id) ? image->configs.of(deletion_index_resource(id)).begin()->second : "";
  };
  machine->deleted_topics().place_of = [this](std::string_view name, CommittedOffset& offset) {
    return place_of_offset(*newest_image(), name, offset);
  };
  return machine;
}

// A partition is loaded before its shard has the image that assigns it.
MetadataImagePtr GroupCoordinator::newest_image() const {
  MetadataImagePtr of_shard = cluster_.image();
  const std::int64_t offset = of_shard->last_offset.value;
  if (offset >= image_offset_ && offset >= 0) return of_shard;
  const std::lock_guard lock(image_mutex_);
  return image_;
}

Uuid GroupCoordinator::topic_id_of(std::string_view name) const {
  const MetadataImagePtr newest = newest_image();
  const TopicImage* const topic = newest->topics.find(StoredTopicView(name));
  return topic != nullptr ? topic->id : kZeroUuid;
}

}  // namespace muir::server
