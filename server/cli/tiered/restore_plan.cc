#include "server/cli/tiered/restore_plan.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/metadata/image/topic_rules.h"
#include "server/metadata/state/system_topics.h"
#include "storage/log/producers/producer_snapshots.h"
#include "storage/objects/segment_manifest.h"
#include "storage/tiering/log_history.h"
#include "storage/tiering/remote_segments.h"

namespace muir::server {
namespace {

// The old cluster may still elect leaders.  Its later segments must not look like those of the new one.
constexpr std::int32_t kEpochMargin = 1000;

// Snapshots lack the producers that have expired or wrote elsewhere.  No cluster hands out this many ids.
constexpr std::int64_t kProducerIdMargin = std::int64_t{1} << 40;

std::string restore_problem(const ListedSegment& listed) {
  const storage::RemotePartition& partition = listed.name.partition;
  if (!listed.problem.empty()) return listed.problem;
  if (!listed.segment) return "the manifest has no valid record of its segment";
  if (topic_name_problem(partition.topic) || find_system_topic(partition.topic) != nullptr ||
      partition.topic_id <= kMetadataTopicId) {
    return "a tiered topic cannot have this name or id";
  }
  if (partition.partition.value >= ClusterBackup::kPartitionsMax) return "the number of the partition is too large";
  return listed.segment->epochs.back().epoch.value > ClusterBackup::kEpochMax ? "the leader epoch is too large" : "";
}

// A name has several ids if its topic was deleted and created again before the old objects were removed.
void choose_topics(const StoreInventory& inventory, const RestoreChoice& choice, RestorePlan& plan) {
  const auto name_of = [&known = plan.backup.topics](const storage::RemotePartition& partition) {
    return known.contains(partition.topic_id) ? known.at(partition.topic_id).name : partition.topic;
  };
  std::map<std::string, std::map<Uuid, std::int64_t>> last_uploads;
  std::map<Uuid, std::string> names;
  std::vector<const ListedSegment*> usable;
  const std::set<Uuid> rolled_back = find_rolled_back_segments(inventory);
  for (const auto& [stem, listed] : inventory) {
    const storage::RemotePartition& partition = listed.name.partition;
    if (!is_selected_topic(choice.topics, {name_of(partition), partition.topic_id})) continue;
    std::string problem = rolled_back.contains(listed.name.id) ? kRolledBack : restore_problem(listed);
    if (problem.empty() && names.try_emplace(partition.topic_id, partition.topic).first->second != partition.topic) {
      problem = "another topic has the same id";
    }
    if (!problem.empty()) {
      // An unfinished upload or deletion leaves objects without a manifest.
      auto& list = listed.sizes.contains(storage::kManifestObjectSuffix) ? plan.losses : plan.notes;
      list.push_back(fmt::format("{} is left out: {}.", stem, problem));
      continue;
    }
    std::int64_t& last = last_uploads[name_of(partition)][partition.topic_id];
    last = std::max(last, listed.segment->event_timestamp_ms);
    usable.push_back(&listed);
  }
  for (const auto& [name, ids] : last_uploads) {
    const Uuid newest = std::ranges::max_element(ids, {}, [](const auto& id) { return id.second; })->first;
    plan.topics[name] = {.id = newest, .has_segments = true, .name_in_store = names.at(newest)};
    for (const auto& [id, time] : ids) {
      if (id != newest)
        plan.notes.push_back(fmt::format("An older topic {} with the id {} is left out.", name, id.to_string()));
    }
  }
  for (const ListedSegment* const listed : usable) {
    RestoredTopic& topic = plan.topics[name_of(listed->name.partition)];
    if (topic.id != listed->name.partition.topic_id) continue;
    const auto index = static_cast<std::size_t>(listed->name.partition.partition.value);
    topic.partitions.resize(std::max(topic.partitions.size(), index + 1));
    RestoredPartition& partition = topic.partitions[index];
    partition.segments.push_back(*listed->segment);
    partition.segments.back().custom_metadata =
        storage::CustomMetadata{.is_encrypted_at_rest = listed->is_encrypted_at_rest}.encode();
    partition.is_encrypted_at_rest |= listed->is_encrypted_at_rest;
  }
}

// Follows the segments of the chosen history backwards.  Its first epoch begins at the log start of the last upload.
void find_log_start(RestoredPartition& partition) {
  storage::RemoteSegments segments;
  for (const storage::RemoteSegment& segment : partition.segments) {
    segments.apply(segment);
    segments.apply({.id = segment.id, .state = storage::RemoteState::copy_finished});
  }
  const storage::LogHistory history{partition.epochs.earliest()->start_offset, partition.end_offset,
                                    partition.end_offset, partition.epochs.entries()};
  Offset& start = partition.start_offset;
  for (start = partition.end_offset; start > history.log_start;) {
    const auto piece = storage::piece_at(segments, history, start + -1);
    if (!piece) break;
    start = std::max(piece->segment->start_offset, history.log_start);
  }
  for (const storage::RemoteSegment& segment : segments.all()) {
    const auto end = history.common_end(segment);
    if (end && *end < start) partition.gap_start = std::max(partition.gap_start, end);
  }
  // A broker would delete the segments below the log start, and those before a gap may be needed.
  std::erase_if(partition.segments, [start](const auto& segment) { return segment.last_offset < start; });
  partition.epochs.truncate_from_start(start);
}

storage::StoreResult<> choose_history(storage::SegmentStore& store, const storage::RemotePartition& name,
                                      RestoredPartition& partition) {
  if (partition.segments.empty()) return {};
  const storage::RemoteSegment last = *std::ranges::max_element(partition.segments, {}, [](const auto& segment) {
    return std::pair(segment.epochs.back().epoch, segment.last_offset);
  });
  const auto unusable = [&](std::string_view why) {
    return storage::damaged_object(fmt::format("{}. To restore without this segment, move {}{} out of the store", why,
                                               storage::object_path(name, last.start_offset, last.id),
                                               storage::kManifestObjectSuffix));
  };
  auto state = store.end_state({name, last});
  if (!state) return storage::is_lost_object(state.error()) ? unusable(state.error().message) : state.error();
  partition.end_offset = last.end_offset();
  partition.next_epoch = Epoch{last.epochs.back().epoch.value + 1};
  if (auto epochs = storage::LeaderEpochs::parse(state->leader_epochs)) partition.epochs = std::move(*epochs);
  partition.epochs.truncate_from_end(partition.end_offset);
  if (partition.epochs.latest_epoch() != last.epochs.back().epoch)
    return unusable("the leader epochs of a segment are damaged");
  if (!state->producer_snapshot.empty()) {
    const auto producers = storage::decode_producer_snapshot(state->producer_snapshot);
    if (!producers) return unusable("a producer snapshot is damaged");
    for (const storage::ProducerEntry& producer : *producers) {
      // A client can invent an id.  A huge one must not exhaust the ids of the new cluster.
      if (producer.producer_id.value < INT64_MAX / 2) {
        partition.largest_producer_id = std::max(partition.largest_producer_id, producer.producer_id.value);
      }
      if (producer.current_txn_first_offset) partition.open_transactions.push_back(producer);
    }
  }
  partition.producer_snapshot = std::move(state->producer_snapshot);
  find_log_start(partition);
  if (partition.start_offset == partition.end_offset) return unusable("the leader epochs of a segment are damaged");
  return {};
}

void note_partition(const storage::RemotePartition& name, const RestoredPartition& partition, RestorePlan& plan) {
  const std::string subject = fmt::format("{}-{}", name.topic, name.partition.value);
  plan.next_producer_id = std::max(plan.next_producer_id, partition.largest_producer_id + kProducerIdMargin);
  if (partition.gap_start) {
    plan.losses.push_back(fmt::format("{} lacks the offsets {} to {}. The older records are left out.", subject,
                                      partition.gap_start->value, partition.start_offset.value - 1));
  }
  if (partition.start_offset < partition.end_offset && partition.producer_snapshot.empty() && !partition.chain) {
    plan.notes.push_back(subject +
                         " has no producer snapshot. Transactions that are open at its end count as committed.");
  }
  for (const storage::ProducerEntry& producer : partition.open_transactions) {
    plan.notes.push_back(fmt::format("{} ends within a transaction of producer {}, from offset {} on. It is aborted.",
                                     subject, producer.producer_id.value, producer.current_txn_first_offset->value));
  }
}

}  // namespace

storage::StoreResult<RestorePlan> plan_restore(const TieredStore& store, const RestoreChoice& choice,
                                               const TieredProgress& progress) {
  const auto backups = ClusterBackup::find_all(store);
  if (!backups) return backups.error();
  std::vector<std::string> selected = choice.topics;
  for (const ClusterBackup& backup : *backups)
    for (const auto& [id, topic] : backup.topics)
      if (std::ranges::count(choice.topics, topic.name) > 0) selected.push_back(id.to_string());
  auto inventory = take_inventory(*store.objects, store.key_prefix, selected, progress);
  if (!inventory) return inventory.error();
  RestorePlan plan;
  if (const auto chosen = choose_backup(store, *backups, choice, *inventory, plan); !chosen) return chosen.error();
  choose_topics(*inventory, choice, plan);
  std::vector<std::pair<storage::RemotePartition, RestoredPartition*>> all;
  for (auto& [name, topic] : plan.topics) {
    for (std::int32_t index = 0; RestoredPartition & partition : topic.partitions) {
      all.emplace_back(storage::RemotePartition{topic.name_in_store, topic.id, PartitionId{index++}}, &partition);
    }
  }
  const auto done = run_transfers(all.size(), "Reading the ends of partitions", progress, [&](std::size_t i) {
    return choose_history(*store.segments, all[i].first, *all[i].second);
  });
  if (!done) return done.error();
  add_backup_to_plan(choice, plan);
  plan.next_producer_id = plan.backup.image.next_producer_id + kProducerIdMargin;
  std::set<std::string> unknown(choice.topics.begin(), choice.topics.end());
  for (auto& [name, topic] : plan.topics) {
    unknown.erase(name);
    unknown.erase(topic.id.to_string());
    for (std::int32_t index = 0; RestoredPartition & partition : topic.partitions) {
      partition.next_epoch.value = (partition.next_epoch.value / kEpochMargin + 2) * kEpochMargin;
      note_partition({name, topic.id, PartitionId{index++}}, partition, plan);
    }
  }
  if (!unknown.empty() && plan.losses.empty())
    return storage::StoreError{storage::StoreError::Kind::not_found,
                               "there is no segment of the topic " + *unknown.begin()};
  return plan;
}

}  // namespace muir::server
