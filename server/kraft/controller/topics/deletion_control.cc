#include "server/kraft/controller/topics/deletion_control.h"

#include <fmt/format.h>

#include "server/kraft/controller/configs/link_rules.h"
#include "server/kraft/controller/topics/deletion_notes.h"
#include "server/kraft/controller/topics/link_edit.h"
#include "server/kraft/controller/topics/retention_changes.h"
#include "server/metadata/image/topic_rules.h"
#include "server/metadata/links/deletion_calls.h"
#include "server/metadata/state/protections.h"
#include "server/metadata/state/state_catalog.h"
#include "wire/schema/topic_record.h"

namespace muir::server {
namespace {

constexpr std::int64_t kPreparedMsMax = 30'000;         // Brokers hold their logs for twice as long.
constexpr std::int64_t kReturnedNoteMsMin = 3'600'000;  // Open transactions end meanwhile.

LinkResult<> write_protections(const MetadataImage& image, const DeletionChange& change, RecordBatch& records) {
  constexpr std::size_t kPatternsMax = 1'000, kUserBytesMax = 100;
  for (const auto& [pattern, is_added] : change.protections) {
    ConfigResource resource = protections_resource(owner_prefix_of(pattern), change.is_of_tenant);
    if (!is_added && !image.configs.of(resource).contains(pattern))
      resource = protections_resource(owner_prefix_of(pattern), true);
    DynamicConfigs patterns = image.configs.of(resource);
    if (is_added) patterns.emplace(pattern, change.user.substr(0, kUserBytesMax));
    if (!is_added && patterns.erase(pattern) == 0)
      return LinkError{"You have no protection with exactly this pattern. See `muir topic protected`.", true};
    if (patterns.size() > kPatternsMax)
      return LinkError{fmt::format("There can be {} protections. Use patterns with `*`.", kPatternsMax), true};
    write_link_configs(image, resource, patterns, records);
  }
  return {};
}

// Only replicas that have their logs are in sync: an empty leader would truncate the others.
LinkResult<PartitionRegistration> returned_partition(const DecideContext& context, const Replicas& replicas,
                                                     const std::vector<KeptLog>& logs) {
  const ClusterImage& cluster = context.image().cluster;
  PartitionRegistration partition;
  for (const NodeId node : replicas) {
    if (cluster.broker(node) == nullptr) continue;
    const auto log = std::ranges::find(logs, node.value, &KeptLog::broker);
    partition.replicas.push_back(node);
    partition.directories.push_back(log == logs.end() ? context.default_dir(node) : log->directory);
    if (logs.empty() && partition.isr.empty() && cluster.is_active(node)) partition.isr.push_back(node);
  }
  for (const KeptLog& log : logs) {
    const NodeId node{log.broker};
    if (!contains(replicas, node) || !cluster.is_active(node) || stale_broker_epoch(cluster, node, log.broker_epoch) ||
        !cluster.broker(node)->has_online_dir(log.directory))
      return LinkError{"A broker has failed meanwhile."};
    partition.isr.push_back(node);
  }
  for (const auto& [node, broker] : cluster.brokers()) {
    if (!partition.isr.empty() || !broker->is_active()) continue;
    partition.isr.push_back(node);  // None of its own brokers runs.
    partition.replicas.push_back(node);
    partition.directories.push_back(context.default_dir(node));
  }
  if (partition.isr.empty()) return LinkError{"No broker is running."};
  partition.leader = partition.isr.front();
  return partition;
}

// Removed records may be on brokers that have got the partition later.  They replace replicas without the records.
void add_holders(const std::vector<KeptLog>& logs, Replicas& replicas) {
  const auto is_empty = [&](NodeId node) {
    return std::ranges::find(logs, node.value, &KeptLog::broker) == logs.end();
  };
  for (const KeptLog& log : logs) {
    const auto replaced = std::ranges::find_if(replicas, is_empty);
    if (!contains(replicas, NodeId{log.broker}) && replaced != replicas.end()) *replaced = NodeId{log.broker};
  }
}

// Followers do not take batches of a later epoch than their leader has.  A log without records may know no epoch.
std::int64_t first_leader_epoch(const MetadataImage& image, const DeletionNote& note, const TopicReturn& wanted) {
  std::int64_t epoch = note.leader_epoch;
  for (const auto& logs : wanted.in_sync)
    for (const KeptLog& log : logs) epoch = std::max(epoch, std::int64_t{log.leader_epoch} + 1);
  if (const auto deleted = find_deletion(image, note.source_id)) epoch = std::max(epoch, deleted->leader_epoch);
  if (const TopicImage* const source = image.topics.find(note.source_id))
    for (const auto& [index, partition] : source->partitions)
      epoch = std::max(epoch, std::int64_t{partition->leader_epoch.value} + 1);
  return epoch;
}

LinkResult<> write_return(const DecideContext& context, const TopicReturn& wanted, RecordBatch& records) {
  const MetadataImage& image = context.image();
  auto note = find_deletion(image, wanted.id);
  if (!note || note->has_returned || image.topics.find(wanted.id) != nullptr ||
      note->partitions.size() != wanted.in_sync.size() || image.topics.find(StoredTopicView(wanted.name)) != nullptr)
    return LinkError{"The topics have changed meanwhile."};
  // A new leader does not know that the logs are prepared, and may have removed more records under this note.
  if (wanted.source_epochs >= 0 && wanted.source_epochs != leader_epochs_of_source(image, *note))
    return LinkError{"A leader has changed meanwhile."};
  if (const auto why = topic_name_problem(wanted.name)) return LinkError{*why, true};
  if (context.state.colliding_names.find(unify_collision_chars(wanted.name)) != nullptr)
    return LinkError{fmt::format("The name {} collides with another topic. Choose one with --as.", wanted.name), true};
  continue_note(context, *note, records);
  if (!note->is_of_records() && wanted.name == note->topic)
    note_lost_schemas(image, wanted.name, wanted.id, false, records);
  // The retention may have been raised before the records were removed.
  if (const TopicImage* const source = image.topics.find(note->source_id))
    note->set_former_retention(RetentionSettings(context).highest(*source).at_least(note->former_retention()));
  records.add(wire::TopicRecord{.name = wanted.name, .topic_id = wanted.id});
  write_link_configs(image, {ConfigResourceType::TOPIC, wanted.name}, std::exchange(note->settings, {}), records);
  note->leader_epoch = first_leader_epoch(image, *note, wanted);
  const RecordOptions options = context.record_options();
  for (std::size_t i = 0; i < wanted.in_sync.size(); ++i) {
    const PartitionId index{static_cast<std::int32_t>(i)};
    const std::vector<KeptLog>& logs = wanted.in_sync[i];
    if (note->is_of_records()) add_holders(logs, note->partitions[i].replicas);
    auto partition = returned_partition(context, note->partitions[i].replicas, logs);
    if (!partition) return partition.error();
    partition->leader_epoch = Epoch{static_cast<std::int32_t>(note->leader_epoch)};
    partition->partition_epoch = static_cast<std::int32_t>(note->partition_epoch);
    records.add(partition->to_record(wanted.id, index, options), partition_record_version(options.metadata_version));
    note->partitions[i].in_sync = logs.empty() ? Replicas() : partition->isr;
    if (!logs.empty() && logs.front().aborted) note->cuts[index.value] = {logs.front().end, *logs.front().aborted};
  }
  DynamicConfigs origin = image.configs.of(origin_resource(wanted.id));
  if (!note->is_of_records() && wanted.name != note->topic &&
      image.configs.of(deletion_resource(*note)).contains("setting:remote.storage.enable"))
    origin.emplace("name", note->topic);
  write_link_configs(image, origin_resource(wanted.id), origin, records);
  note->has_returned = true;
  note->until_ms = std::max(note->until_ms, context.request.wall_ms + kReturnedNoteMsMin);
  write_note(image, *note, records);
  return {};
}

void write_file_defaults(const DecideContext& context, const DeletionChange& change, RecordBatch& records) {
  const NodeId broker{change.broker};
  const DynamicConfigs defaults(change.file_defaults.begin(), change.file_defaults.end());
  RetentionChanges retention(context);
  retention.admit_file(broker, defaults);
  retention.write_notes(change.user, records);
  write_link_configs(context.image(), file_defaults_resource(broker), defaults, records);
}

LinkResult<> write_deletion_change(const DecideContext& context, const DeletionChange& change, RecordBatch& records) {
  const MetadataImage& image = context.image();
  const bool protects = std::ranges::any_of(change.protections, [](const auto& one) { return one.second; });
  if ((protects || !change.returns.empty()) && !check_link_support(context, kLinksLevelOfUndo))
    return LinkError{"This needs this release of Muir on all brokers and controllers.", true};
  if (!change.returns.empty() && std::abs(context.request.wall_ms - change.prepared_ms) > kPreparedMsMax)
    return LinkError{"The brokers have needed too long."};
  std::set<std::string> names;
  for (const TopicReturn& one : change.returns) {
    if (!names.insert(unify_collision_chars(one.name)).second)
      return LinkError{fmt::format("Two names collide at {}. Undelete one of them with --as.", one.name), true};
    if (auto written = write_return(context, one, records); !written) return written;
  }
  const RetentionSettings settings(context);
  for (const Uuid& id : change.losing_records)
    if (const TopicImage* const topic = image.topics.find(id))
      note_deleted_records(context, *topic, settings.highest(*topic), change.user, records, change.returning);
  if (!change.file_defaults.empty()) write_file_defaults(context, change, records);
  for (const Uuid& id : change.purged)
    if (image.topics.find(id) == nullptr) remove_note(image, id, records);
  if (!change.removed_prefix.empty())
    for (const ConfigResource& resource : resources_left_of(image, change.removed_prefix))
      write_link_configs(image, resource, {}, records);
  for (const Uuid& id : change.ended) {
    auto note = find_deletion(image, id);
    if (note && note->commits.emplace(change.producer_id, change.is_commit).second) write_note(image, *note, records);
  }
  for (const auto& [id_text, readers] : change.tenant_readers) {
    const auto id = Uuid::parse(id_text);
    auto note = id ? find_deletion(image, *id) : std::nullopt;
    if (note && std::exchange(note->tenant_readers, readers).empty()) write_note(image, *note, records);
  }
  if (const ApiError error = problem_with_notes(records); error.failed())
    return LinkError{error.message.value_or("A value is too long for the metadata log."), true};
  return write_protections(image, change, records);
}

LinkReply decide_deletion_records(const DecideContext& context, const wire::IncrementalAlterConfigsRequest& request,
                                  std::vector<OwnedBytes>& frames) {
  const auto call = read_link_request(request);
  if (!call) return call.error();
  const auto change = from_link_json<DeletionChange>(call->body);
  if (!change) return change.error();
  RecordBatch records = RecordBatch::unlimited();
  if (const auto written = write_deletion_change(context, *change, records); !written) return written.error();
  frames = records.take();
  const std::int64_t end =
      frames.empty() ? context.image().last_offset.value + 1 : context.request.next_offset.value + std::ssize(frames);
  return to_link_json(DeletionOutcome{end, context.request.wall_ms, context.settings.undelete_retention_ms});
}

}  // namespace

Decision<wire::IncrementalAlterConfigsResponse> decide_deletion_change(
    const DecideContext& context, const wire::IncrementalAlterConfigsRequest& request) {
  Decision<wire::IncrementalAlterConfigsResponse> decision;
  const LinkReply reply = decide_deletion_records(context, request, decision.records);
  decision.response = make_link_response(request.resources.front().resource_name, reply, decision.texts);
  return decision;
}

}  // namespace muir::server
