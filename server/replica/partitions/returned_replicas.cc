#include "server/replica/partitions/returned_replicas.h"

#include "server/metadata/image/metadata_changes.h"
#include "server/replica/partitions/partition.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

// Returns nothing while the coordinator has not decided.
std::optional<bool> has_committed(const DeletionNote& note, PartitionId partition, Offset kept_end,
                                  ProducerId producer) {
  if (note.is_of_records()) {
    const auto cut = note.cuts.find(partition.value);
    return cut != note.cuts.end() && kept_end.value <= cut->second.end && !cut->second.aborted.contains(producer.value);
  }
  const auto outcome = note.commits.find(producer.value);
  return outcome == note.commits.end() ? std::nullopt : std::optional(outcome->second);
}

Task<Result<void>> end_transactions_in(Partition& partition, const DeletionNote& note) {
  const storage::Log& log = partition.log();
  Offset kept_end = log.log_end_offset();
  for (const auto& [epoch, start] : log.leader_epochs().entries())
    if (epoch.value >= note.leader_epoch) kept_end = std::min(kept_end, start);
  std::vector<ProducerId> producers;
  for (const auto& [id, one] : log.producers().producers())
    if (one.current_txn_first_offset) producers.push_back(id);
  for (const ProducerId id : producers) {
    const auto* const open = log.producers().find(id);
    const auto is_commit = has_committed(note, partition.id().key.partition, kept_end, id);
    if (!is_commit || open == nullptr || open->current_txn_first_offset.value_or(kept_end) >= kept_end) continue;
    const storage::EndTxnMarker marker{!*is_commit, std::max(open->coordinator_epoch, 0),
                                       Shard::current()->clock().wall_ms()};
    OwnedBytes batch = marker.to_batch(id, open->producer_epoch);
    const storage::TransactionChecks checks;
    const auto appended = co_await partition.appender().append(batch, true, storage::AppendOrigin::coordinator, checks);
    if (appended.error) co_return appended.error;
  }
  co_return ok();
}

}  // namespace

void add_deletion_settings(const MetadataImage& image, const Uuid& topic_id, storage::LogConfig& config) {
  TopicOrigin origin = origin_of(image, topic_id);
  config.original_id = origin.id;
  config.original_name = std::move(origin.name);
  const TopicImage* const topic = image.topics.find(topic_id);
  // Such a log is opened with the settings of its former name, and must keep the start of its remote part.
  if (topic == nullptr ||
      (!config.original_name.empty() && has_topic_setting(image, topic->name.name, "remote.storage.enable"))) {
    const auto deleted = find_deletion(image, topic_id);
    config.is_tiered = topic != nullptr || (deleted && deleted->settings.contains("remote.storage.enable"));
  }
  config.kept_id = kZeroUuid;
  config.former_kept_ids.clear();
  if (topic == nullptr) return;
  // What has returned stays as long as its note.  Removed records may be more than their topic had at any one time.
  if (const auto own = find_deletion(image, topic_id)) {
    config.retention_ms = -1;
    if (own->is_of_records()) {
      config.retention_bytes = -1;
      config.cleanup_compact = false;
    }
  }
  Retention former = config.cleanup_delete ? Retention{config.retention_ms, config.retention_bytes} : Retention();
  const std::vector<DeletionNote> notes = notes_of_records(image, *topic);
  for (const DeletionNote& note : notes) {
    if (!config.kept_id.is_zero()) config.former_kept_ids.push_back(config.kept_id);
    config.kept_id = note.has_returned ? kZeroUuid : note.id;
    if (!note.has_returned) former = former.at_least(note.former_retention());
  }
  config.former_retention_ms = former.ms;
  config.former_retention_bytes = former.bytes;
  // The last note could not return the records of a new partition, so they stay until the controller adds a note.
  if (config.kept_id.is_zero() || fits_partitions(notes.back(), *topic)) return;
  config.retention_ms = former.ms;
  config.retention_bytes = former.bytes;
}

void add_former_defaults(const MetadataImage& image, const TopicImage& topic, NodeId self, storage::LogConfig& config) {
  const DynamicConfigs& defaults = image.configs.of(former_defaults_resource(self));
  if (defaults.empty()) return;
  const Retention retention = retention_of(image.configs.of({ConfigResourceType::TOPIC, topic.name.name}), defaults)
                                  .at_least({config.retention_ms, config.retention_bytes});
  config.retention_ms = retention.ms;
  config.retention_bytes = retention.bytes;
}

bool uses_kept_log(const DeletionNote& note, PartitionId partition, NodeId self) {
  if (!note.has_returned || partition.value >= std::ssize(note.partitions)) return false;
  const Replicas& in_sync = note.partitions[static_cast<std::size_t>(partition.value)].in_sync;
  return note.is_of_records() ? contains(in_sync, self) : !in_sync.empty();
}

Task<void> complete_kept_log(const TopicIdPartition& id, storage::Log& log, bool closes) {
  const auto done = co_await log.retention().complete_kept_log(closes);
  if (!done && done.error() != storage::Errc::closed)
    log_warn("Cannot complete kept records", field("partition", id.to_string()),
             field("error", done.error().message()));
}

Task<void> end_interrupted_transactions(HostedReplicas& replicas, const MetadataImage& image,
                                        const MetadataChanges& changes, NodeId self) {
  if (!has_deletions(image)) co_return;
  std::set<Uuid> ids = changes.changed_topics;
  for (const auto& [id, name] : changed_deletions(changes)) ids.insert(id);
  if (changes.is_snapshot)
    for (const DeletionEntry& entry : deletions_with_prefix(image, "")) ids.insert(entry.id);
  for (const Uuid& id : ids) {
    const TopicImage* const topic = image.topics.find(id);
    const auto note = topic == nullptr ? std::nullopt : find_deletion(image, id);
    if (!note || !note->has_returned || (note->commits.empty() && !note->is_of_records())) continue;
    const auto end = [&](Partition& partition) { return end_transactions_in(partition, *note); };
    for (const auto& [index, partition] : topic->partitions) {
      if (partition->leader != self) continue;
      const PartitionKey key{id, index};
      const auto ended = co_await replicas.on_partition(key, end);
      // This is called again when the log is open, and by the next leader.
      if (!ended && ended.error() != ReplicaErrc::not_leader_or_follower)
        log_warn("Failed to end the transactions of an undeleted partition", field("topic", topic->name.name),
                 field("partition", key.partition.value), field("error", ended.error().message()));
    }
  }
}

}  // namespace muir::server
