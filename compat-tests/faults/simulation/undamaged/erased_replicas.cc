#include "compat-tests/faults/simulation/undamaged/erased_replicas.h"

#include <fmt/format.h>

#include "compat-tests/faults/simulation/system/journal.h"

namespace muir::simulation {

void ErasedReplicas::check(const ReplicaState& state) {
  const auto* const registration = cluster_.image->topics.find(state.partition.first, state.partition.second);
  if (registration == nullptr || !server::contains(registration->replicas, state.broker)) return;
  Progress& progress = replicas_[{state.partition, state.broker}];
  progress.last_epoch = registration->partition_epoch;
  if (state.partition_epoch < progress.first_epoch) return;
  if (state.end < progress.high_watermark) {
    if (!may_have_missed_deletions(state.partition, progress))
      violation("erased replica",
                fmt::format("{}-{} on {} had the high watermark {}, and ends at {}",
                            cluster_.image->topics.find(state.partition.first)->name.name, state.partition.second.value,
                            this_process().name(), progress.high_watermark.value, state.end.value));
    progress.high_watermark = Offset{0};
  }
  progress.high_watermark = std::max(progress.high_watermark, std::min(state.high_watermark, state.end));
  const auto committed = cluster_.committed.find(state.partition);
  if (committed == cluster_.committed.end() || committed->second.offset <= state.end) progress.last_complete = now();
}

void ErasedReplicas::follow_image() {
  for (auto& [replica, progress] : replicas_) {
    const auto* const registration = cluster_.image->topics.find(replica.first.first, replica.first.second);
    if (registration != nullptr) progress.last_epoch = registration->partition_epoch;
    if (registration == nullptr || !server::contains(registration->replicas, replica.second))
      progress = {.first_epoch = progress.last_epoch + 1, .last_epoch = progress.last_epoch};
  }
}

bool ErasedReplicas::may_have_missed_deletions(const TopicPartition& partition, const Progress& progress) const {
  const std::string& topic = cluster_.image->topics.find(partition.first)->name.name;
  const server::DynamicConfigs& settings = cluster_.image->configs.of({server::ConfigResourceType::TOPIC, topic});
  const auto retention = settings.find("delete.retention.ms");
  return cluster_.committed.at(partition).was_compacted && retention != settings.end() &&
         now() - progress.last_complete >= 1ms * std::stoll(retention->second);
}

}  // namespace muir::simulation
