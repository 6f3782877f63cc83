#include "server/replica/partitions/returned_replicas.h"

#include "server/metadata/metadata_changes.h"
#include "server/replica/partitions/log_manager.h"
#include "server/replica/partitions/partition.h"
#include "server/runtime/log.h"
#include "storage/log/kept_logs.h"
#include "wire/base/java_integer.h"
#include "wire/base/text.h"

namespace muir::server {
namespace {

// Blocks.
std::vector<KeptLog> read_kept_logs(storage::Disk& disk, const std::string& log_dir, const DeletionNote& note) {
  std::vector<KeptLog> found;
  for (std::int32_t index = 0; index < std::ssize(note.partitions); ++index) {
    const std::string path = storage::kept_log_path(log_dir, note.topic, PartitionId{index}, note.id);
    const auto mark = storage::read_kept_mark(disk, path).run_inline();
    if (!mark) continue;
    const auto names = disk.list(path).get();
    if (!names) continue;
    const auto segment =
        std::ranges::find_if(*names, [](const std::string& name) { return name.ends_with(storage::kLogSuffix); });
    if (segment == names->end() && !note.is_of_records()) continue;
    const Offset first = segment == names->end() ? mark->end : storage::offset_of_file(*segment).value_or(mark->end);
    const bool lacks_start = mark->start < first && !note.settings.contains("remote.storage.enable");
    found.push_back({.id = note.id,
                     .partition = index,
                     .start = lacks_start ? first.value : mark->start.value,
                     .end = mark->end.value,
                     .leader_epoch = mark->leader_epoch.value,
                     .is_whole = mark->is_whole && !lacks_start});
  }
  return found;
}

Task<Result<void>> complete_records(Partition& source, const Uuid& id) {
  if (!source.state().is_leader() || source.log().config().kept_id != id) co_return ok();
  const auto end = co_await source.log().retention().complete_kept_log();
  source.log_moved();
  if (!end && end.error() != storage::Errc::closed)
    log_warn("Cannot complete kept records", field("partition", source.id().to_string()),
             field("error", end.error().message()));
  co_return ok();
}

// The log that has lost the records knows whether more are missing, and how their transactions have ended.
Task<Result<void>> compare_with_source(Partition& source, KeptLog& kept, bool is_prepared) {
  storage::Log& log = source.log();
  const Offset end{kept.end};
  const Offset first = log.compactor().cleanable().segments.front().base_offset;
  if (log.config().kept_id == kept.id && end < log.log_start_offset()) {
    if (is_prepared || end < first) kept.is_whole = false;
    if (!is_prepared) kept.end = log.log_start_offset().value;
  }
  if (!is_prepared || end < first) co_return ok();
  std::set<std::int64_t> producers;
  for (const auto& [id, one] : log.producers().producers())
    if (one.current_txn_first_offset.value_or(end) < end) producers.insert(id.value);
  const auto aborted = co_await log.reader().aborted_transactions(end, log.log_end_offset());
  if (!aborted) co_return aborted.error();
  for (const storage::AbortedTxn& one : *aborted)
    if (one.first_offset < end && one.last_offset >= end) producers.insert(one.producer_id.value);
  kept.aborted = std::move(producers);
  co_return ok();
}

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
  auto note = topic == nullptr ? std::nullopt : note_for_records(image, *topic);
  config.kept_id = note ? note->id : kZeroUuid;
  if (!note) {
    // Records that have aged while nobody could read them stay as long as the note of their return.
    const auto own = config.retention_ms < 0 ? std::nullopt : find_deletion(image, topic_id);
    if (own) config.retention_ms += std::min(own->until_ms - own->time_ms, INT64_MAX - config.retention_ms);
    return;
  }
  config.former_retention_ms = parse_java_integer<std::int64_t>(note->settings["retention.ms"]).value_or(-1);
  config.former_retention_bytes = parse_java_integer<std::int64_t>(note->settings["retention.bytes"]).value_or(-1);
}

bool uses_kept_log(const DeletionNote& note, PartitionId partition, NodeId self) {
  if (!note.has_returned || partition.value >= std::ssize(note.partitions)) return false;
  const Replicas& in_sync = note.partitions[static_cast<std::size_t>(partition.value)].in_sync;
  return note.is_of_records() ? contains(in_sync, self) : !in_sync.empty();
}

Task<std::vector<KeptLog>> find_kept_logs(HostedReplicas& replicas, LogManager& logs, Pool& pool,
                                          const DeletionNote& note, bool prepares) {
  const auto complete = [&](Partition& source) { return complete_records(source, note.id); };
  for (std::int32_t index = 0; prepares && note.is_of_records() && index < std::ssize(note.partitions); ++index) {
    const PartitionKey key{note.source_id, PartitionId{index}};
    static_cast<void>(co_await replicas.on_partition(key, complete));
  }
  std::map<std::int32_t, KeptLog> first;  // LogManager::restore() takes the same.
  const std::vector<LogManager::DirStatus> dirs = logs.dirs();
  for (const LogManager::DirStatus& dir : dirs) {
    if (!dir.is_online) continue;
    const auto read = [&] { return read_kept_logs(logs.disk(), dir.path, note); };
    std::vector<KeptLog> here = co_await pool.run(read);
    for (KeptLog& log : here) {
      log.directory = logs.dir_id(dir.path).value_or(kZeroUuid);
      first.emplace(log.partition, log);
    }
  }
  std::vector<KeptLog> found;
  for (auto& entry : first) {
    const PartitionKey key{note.source_id, PartitionId{entry.first}};
    const auto compare = [&](Partition& source) { return compare_with_source(source, entry.second, prepares); };
    if (note.is_of_records()) static_cast<void>(co_await replicas.on_partition(key, compare));
    found.push_back(std::move(entry.second));
  }
  co_return found;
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
      if (!ended)
        log_warn("Failed to end the transactions of an undeleted partition", field("topic", topic->name.name),
                 field("partition", key.partition.value), field("error", ended.error().message()));
    }
  }
}

}  // namespace muir::server
