#include <algorithm>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "server/broker/tenants/carried_usage.h"
#include "server/broker/tenants/usage_reading.h"
#include "server/cli/tiered/restore_plan.h"
#include "server/coordinator/group/group_record.h"
#include "server/metadata/state/state_catalog.h"
#include "server/metadata/state/system_topics.h"

namespace muir::server {
namespace {

std::string upload_time_of(const ClusterBackup& backup) {
  constexpr std::int64_t kSecondsMax = std::int64_t{1} << 36;
  return fmt::format("{:%F %T} UTC",
                     fmt::gmtime(std::clamp<std::int64_t>(backup.summary.number("time.ms") / 1000, 0, kSecondsMax)));
}

storage::StoreResult<ClusterBackup> backup_among(std::vector<ClusterBackup> all, const std::string& lineage,
                                                 const std::map<Uuid, std::int64_t>& last_uploads) {
  std::string choices;
  for (const ClusterBackup& one : all)
    choices +=
        fmt::format(" --lineage={} ({} topics, uploaded {})", one.lineage, one.topics.size(), upload_time_of(one));
  const auto is_candidate = [&](const ClusterBackup& one) {
    if (!lineage.empty()) return one.lineage == lineage;
    return std::ranges::any_of(one.topics, [&](const auto& topic) { return last_uploads.contains(topic.first); });
  };
  const auto count = std::ranges::count_if(all, is_candidate);
  if (count == 1) return std::move(*std::ranges::find_if(all, is_candidate));
  if (count > 1 || !lineage.empty() || (last_uploads.empty() && all.size() > 1))
    return storage::StoreError{.message = "choose one of the clusters in this store:" + choices};
  // The segments may be of an earlier release or of Apache Kafka, and the state of an empty cluster that came later.
  const auto is_newer = [&](const auto& upload) { return upload.second > all.front().summary.number("time.ms"); };
  if (all.size() == 1 && std::ranges::all_of(last_uploads, is_newer)) return std::move(all.front());
  return ClusterBackup{.lineage = Uuid::random().to_string()};
}

// A standby has the topic ids of its source.  But a lineage that had ended before the first own upload is this
// cluster's own past: __remote_log_metadata was lost and created again.
void remove_segments_of_neighbours(const std::vector<ClusterBackup>& all, const std::string& lineage,
                                   StoreInventory& inventory) {
  std::int64_t first_upload_ms = INT64_MAX;
  for (const auto& [stem, listed] : inventory)
    if (listed.lineage == lineage && listed.segment)
      first_upload_ms = std::min(first_upload_ms, listed.segment->event_timestamp_ms);
  for (const ClusterBackup& other : all)
    if (other.lineage != lineage && other.summary.number("time.ms") > first_upload_ms)
      std::erase_if(inventory, [&other](const auto& entry) { return entry.second.lineage == other.lineage; });
}

// The figures of the moment belong to the old brokers.
void fit_usage(ClusterBackup& backup) {
  if (backup.tenants.empty()) return;
  for (auto& [key, value] : backup.tenants) {
    if (const auto parts = TenantKey::parse(key); !parts || parts->kind != TenantKey::kUsage) continue;
    const UsageFigures reported = UsageFigures::parse(value);
    UsageFigures totals = reported.totals_minus({});
    totals.cluster_id = reported.cluster_id;
    value = totals.to_string();
  }
  const std::int64_t complete_ms = backup.summary.number("time.ms") - backup.summary.number("interval.ms");
  const TenantRecord gap = usage_gap_record(complete_ms, system_clock().wall_ms());
  backup.tenants.emplace_back(gap.key, *gap.value);
}

// Earlier releases have not uploaded the names, so it may have had any of the kinds.
void note_lost_kinds(RestorePlan& plan) {
  std::vector<std::string> names;
  for (const auto& [key, value] : plan.backup.summary)
    if (key == "lost") names.push_back(value);
  for (const StateRow& row : state_catalog())
    if (plan.backup.summary.text("names.losses").empty() &&
        (row.restore == OnRestore::lost || row.kind == StateKind::compacted_records || row.kind == StateKind::schemas ||
         row.kind == StateKind::protections || row.kind == StateKind::usage))
      names.emplace_back(row.name);
  if (!names.empty()) plan.notes.push_back(fmt::format("Not restored: {}.", fmt::join(names, "; ")));
}

// Returns how many offsets the old log had beyond those in the store.
std::int64_t fit_to_old_log(RestoredPartition& partition, const ClusterBackup::Extent& old) {
  const std::int64_t lost = std::max<std::int64_t>(0, old.end - std::max(partition.end_offset, old.start));
  if (old.start < partition.end_offset) {
    partition.start_offset = std::max(partition.start_offset, old.start);
    partition.epochs.truncate_from_start(partition.start_offset);
    if (partition.start_offset == old.start) partition.gap_start.reset();
  } else {
    partition = {.segments = std::move(partition.segments),
                 .start_offset = old.end,
                 .end_offset = old.end,
                 .next_epoch = partition.next_epoch,
                 .is_encrypted_at_rest = partition.is_encrypted_at_rest};
  }
  return lost;
}

// A group beyond the end would skip new records, and one before the start would be reset by its clients.
void fit_offsets(RestorePlan& plan) {
  std::set<std::string> groups, moved;
  for (auto& [index, entries] : plan.backup.offsets) {
    for (const auto& [key, value] : std::exchange(entries, {})) {
      auto parsed = parse_group_record(as_bytes(key), as_bytes(value));
      auto* const record = parsed ? std::get_if<OffsetCommitRecord>(&*parsed) : nullptr;
      const auto topic = record == nullptr ? plan.topics.end() : plan.topics.find(std::string(record->topic));
      if (topic == plan.topics.end() || index >= plan.offsets_partitions) continue;
      const auto number = static_cast<std::size_t>(record->partition);
      if (number >= topic->second.partitions.size()) continue;
      const RestoredPartition& log = topic->second.partitions[number];
      wire::OffsetCommitValue& committed = *record->value;
      const std::int64_t offset =
          committed.offset < 0 ? -1 : std::clamp(committed.offset, log.start_offset.value, log.end_offset.value);
      if (std::exchange(committed.offset, offset) != offset) moved.emplace(record->group);
      groups.emplace(record->group);
      committed.commit_timestamp = system_clock().wall_ms();
      const CoordinatorRecord fitted = offset_commit_record(record->group, record->topic, record->partition, committed);
      entries.emplace_back(as_text(fitted.key), as_text(*fitted.value));
    }
  }
  const ClusterBackup& backup = plan.backup;
  const auto tenants =
      std::ranges::count_if(backup.tenants, [](const auto& one) { return one.first.ends_with("/setting/secret"); });
  plan.notes.push_back(
      fmt::format("The state is of {}: groups {}, ACLs {}, SCRAM credentials {}, quotas {}, tenants {}.",
                  upload_time_of(backup), groups.size(), backup.image.acls.all().size(),
                  backup.image.scram.all().size(), backup.image.client_quotas.all().size(), tenants));
  if (!moved.empty())
    plan.notes.push_back(
        fmt::format("These groups move to the nearest offset that is restored: {}.", fmt::join(moved, ", ")));
}

}  // namespace

storage::StoreResult<> choose_backup(const TieredStore& store, const std::vector<ClusterBackup>& all,
                                     const RestoreChoice& choice, StoreInventory& inventory, RestorePlan& plan) {
  std::map<Uuid, std::int64_t> last_uploads;
  for (const auto& [stem, listed] : inventory) {
    if (!listed.segment) continue;
    std::int64_t& last = last_uploads[listed.name.partition.topic_id];
    last = std::max(last, listed.segment->event_timestamp_ms);
  }
  auto chosen = backup_among(all, choice.lineage, last_uploads);
  if (!chosen) return chosen.error();
  plan.backup = std::move(*chosen);
  remove_segments_of_neighbours(all, plan.backup.lineage, inventory);
  std::map<Uuid, std::string> left_out;
  std::erase_if(inventory, [&](const auto& entry) {
    const storage::RemotePartition& name = entry.second.name.partition;
    const auto has_topic = [&](const ClusterBackup& one) { return one.topics.contains(name.topic_id); };
    if (has_topic(plan.backup) || std::ranges::count(choice.topics, name.topic_id.to_string()) > 0) return false;
    if (std::ranges::none_of(all, has_topic) && last_uploads[name.topic_id] >= plan.backup.summary.number("time.ms"))
      return false;
    left_out[name.topic_id] = name.topic;
    return true;
  });
  for (const auto& [id, name] : left_out)
    plan.notes.push_back(fmt::format("The topic {} with the id {} is left out: it is deleted, or of another cluster.",
                                     name, id.to_string()));
  auto loaded = plan.backup.load_details(store, choice.secrets_key_file);
  plan.losses = plan.backup.losses;
  for (const ClusterBackup& other : all)  // Without its list of topics, it may be the one that is meant.
    if (choice.lineage.empty() && other.summary.empty() && other.lineage != plan.backup.lineage)
      plan.losses.insert(plan.losses.end(), other.losses.begin(), other.losses.end());
  return loaded;
}

void add_backup_to_plan(const RestoreChoice& choice, RestorePlan& plan) {
  ClusterBackup& backup = plan.backup;
  if (backup.summary.empty()) {
    plan.notes.emplace_back(
        "Not restored, because the store has no state of a cluster: settings, empty partitions, other topics, groups, "
        "ACLs, "
        "users and tenants.");
    return;
  }
  for (const auto& [id, old] : backup.topics) {
    if (old.name == "__consumer_offsets") plan.offsets_partitions = old.partitions;
    if (old.name == kUsageTopic) choose_chain({old.name, id, PartitionId{0}}, plan.usage, plan);
    if (find_system_topic(old.name) != nullptr || !is_selected_topic(choice.topics, {old.name, id})) continue;
    RestoredTopic& topic = plan.topics.try_emplace(old.name, RestoredTopic{id}).first->second;
    if (topic.id != id) continue;
    topic.partitions.resize(std::max(topic.partitions.size(), static_cast<std::size_t>(old.partitions)));
    std::int64_t lost = 0;
    for (std::int32_t index = 0; RestoredPartition & partition : topic.partitions) {
      if (!topic.has_segments) choose_chain({old.name, id, PartitionId{index}}, partition, plan);
      lost += fit_to_old_log(partition, backup.logs[{id, PartitionId{index++}}]);
      partition.next_epoch = std::max(partition.next_epoch, old.epoch);
    }
    if (lost > 0)
      plan.notes.push_back(
          fmt::format("Not restored: at least {} offsets of {} that are not in the store.", lost, old.name));
  }
  fit_offsets(plan);
  if (const auto count = plan.offsets_partitions - std::ssize(backup.offsets); count > 0)
    plan.notes.push_back(fmt::format(
        "Not restored: the groups in {} partitions of __consumer_offsets, whose objects are missing.", count));
  if (std::ranges::none_of(backup.objects, [](const std::string& name) { return name.starts_with("logs-"); }))
    plan.losses.emplace_back("The offsets of the logs are missing, so topics that are not tiered begin at 0.");
  if (backup.summary.text("secrets") == "no key" && backup.tenants.empty() && backup.image.scram.all().size() == 0)
    plan.notes.emplace_back(
        "Not restored: users and tenants, because the old cluster had no muir.tiered.secrets.key.file.");
  if (!backup.chains.empty())
    plan.notes.emplace_back("Each partition ends at its last upload, so a transaction may be complete in only some.");
  fit_usage(backup);
  note_lost_kinds(plan);
}

}  // namespace muir::server
