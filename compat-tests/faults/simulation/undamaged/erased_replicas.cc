#include "compat-tests/faults/simulation/undamaged/erased_replicas.h"

#include <algorithm>

#include <fmt/format.h>

#include "wire/record/batch.h"

namespace muir::simulation {
namespace {

constexpr const char* kNoProcess = "none";

bool has_batch_within(const Node& node, const std::string& partition, Offset begin, Offset end) {
  for (const auto& [disk_name, disk] : node.machine().disks) {
    const InodePtr directory = disk->find(partition);
    if (!directory) continue;
    for (const auto& [name, file] : directory->entries) {
      ByteView rest = name.ends_with(".log") ? as_bytes(file->contents.cached()) : ByteView();
      for (auto batch = wire::BatchView::parse(rest); batch; batch = wire::BatchView::parse(rest)) {
        if (batch->base_offset() < end && begin < batch->end_offset()) return true;
        rest = rest.subspan(batch->size_bytes());
      }
    }
  }
  return false;
}

// If its leader has compacted the last batches of a follower away, nothing shows that they have not diverged.
bool is_compacted_on_leader(const Cluster& cluster, const TopicPartition& key, const std::string& name, Offset begin,
                            Offset end) {
  const NodeId leader = cluster.image->topics.find(key.first, key.second)->leader;
  return leader != kNoNode && cluster.committed.at(key).was_compacted &&
         &cluster.nodes.at(static_cast<std::size_t>(leader.value - 1)).machine() != &this_process().machine() &&
         !has_batch_within(cluster.nodes.at(static_cast<std::size_t>(leader.value - 1)), name, begin, end);
}

}  // namespace

std::optional<std::string> ErasedReplicas::check(const ReplicaState& state) {
  const auto* const registration = cluster_.image->topics.find(state.partition.first, state.partition.second);
  if (registration == nullptr || !server::contains(registration->replicas, state.broker)) return std::nullopt;
  Progress& progress = replicas_[{state.partition, state.broker}];
  progress.last_epoch = registration->partition_epoch;
  if (progress.name.empty())
    progress.name = fmt::format("{}-{}", cluster_.image->topics.find(state.partition.first)->name.name,
                                state.partition.second.value);
  if (state.partition_epoch < progress.first_epoch) return std::nullopt;
  std::optional<std::string> erased;
  Offset& highest_start = highest_starts_[state.partition];
  highest_start = std::max(highest_start, state.start);
  if (state.end < progress.high_watermark) {
    if (highest_start < progress.high_watermark && !may_have_missed_deletions(state.partition, progress) &&
        !is_compacted_on_leader(cluster_, state.partition, progress.name, state.end, progress.high_watermark))
      erased = fmt::format("{} had the high watermark {}, and ends at {}", progress.name, progress.high_watermark.value,
                           state.end.value);
    progress.high_watermark = Offset{0};
  }
  // An empty log has nothing to erase.  It goes back if its leader's log starts within a batch.
  if (state.start < state.end)
    progress.high_watermark = std::max(progress.high_watermark, std::min(state.high_watermark, state.end));
  const auto committed = cluster_.committed.find(state.partition);
  const bool is_complete = committed == cluster_.committed.end() || committed->second.offset <= state.end;
  const bool knows_it = progress.process.empty() || progress.process == this_process().name() ||
                        server::contains(registration->isr, state.broker);
  if (is_complete && knows_it) {
    progress.last_complete = now();
    progress.process = this_process().name();
  }
  return erased;
}

void ErasedReplicas::follow_image() {
  const auto before = std::exchange(assigned_, {});
  for (const auto& [id, topic] : cluster_.image->topics.by_id())
    for (const auto& [index, partition] : topic->partitions)
      for (const NodeId broker : partition->replicas)
        assigned_.emplace(fmt::format("{}-{}", topic->name.name, index.value), broker, id);
  for (const auto& one : before)
    if (!assigned_.contains(one)) removed_.emplace(std::get<std::string>(one), std::get<NodeId>(one));
  for (auto& [replica, progress] : replicas_) {
    const auto* const registration = cluster_.image->topics.find(replica.first.first, replica.first.second);
    if (registration != nullptr) progress.last_epoch = registration->partition_epoch;
    if (registration != nullptr && server::contains(registration->replicas, replica.second)) continue;
    // The old log returns with an undelete, or if its broker has missed the removal.
    const bool keeps_log =
        registration == nullptr || progress.process == kNoProcess || !cluster_.image->cluster.is_active(replica.second);
    progress = {.name = progress.name,
                .last_complete = keeps_log ? progress.last_complete : now(),
                .process = keeps_log ? kNoProcess : "",
                .first_epoch = progress.last_epoch + 1,
                .last_epoch = progress.last_epoch};
  }
}

bool ErasedReplicas::may_begin_again(std::string_view partition, NodeId broker) const {
  return std::ranges::any_of(replicas_, [&](const auto& one) {
    return one.first.second == broker && one.second.name == partition &&
           may_have_missed_deletions(one.first.first, one.second);
  });
}

bool ErasedReplicas::was_removed(std::string_view partition, NodeId broker) const {
  return removed_.contains({std::string(partition), broker});
}

bool ErasedReplicas::may_have_missed_deletions(const TopicPartition& partition, const Progress& progress) const {
  if (cluster_.image->topics.find(partition.first) == nullptr) return false;
  const std::string& topic = cluster_.image->topics.find(partition.first)->name.name;
  const server::DynamicConfigs& settings = cluster_.image->configs.of({server::ConfigResourceType::TOPIC, topic});
  const auto retention = settings.find("delete.retention.ms");
  if (!cluster_.committed.at(partition).was_compacted || retention == settings.end()) return false;
  const Duration period = 1ms * std::stoll(retention->second);
  // A replica knows only when it has last stored its mark: docs/operate/damaged-logs.md.
  const Duration mark_age_max =
      period / 16 + 1ms * std::stoll(cluster_.layout.common.at("log.retention.check.interval.ms"));
  return now() - progress.last_complete >= period - mark_age_max;
}

}  // namespace muir::simulation
