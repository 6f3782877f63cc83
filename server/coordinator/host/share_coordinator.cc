#include "server/coordinator/host/share_coordinator.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/coordinator/host/concurrently.h"
#include "server/coordinator/host/coordinator_measures.h"
#include "server/metadata/state/deletions.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

std::int32_t number_of(const BrokerConfig& config, std::string_view key) {
  return std::stoi(config.value(key).value());
}

std::chrono::milliseconds duration_of(const BrokerConfig& config, std::string_view key) {
  return std::chrono::milliseconds(number_of(config, key));
}

CoordinatorPartitions::Settings share_state_partitions_of(const BrokerConfig& config) {
  CoordinatorPartitions::Settings settings;
  settings.topic = StoredTopic(kShareStateTopic);
  settings.num_partitions = config.share_coordinator_state_topic_num_partitions;
  settings.writes.commit_timeout = duration_of(config, "share.coordinator.write.timeout.ms");
  const std::int32_t codec = number_of(config, "share.coordinator.state.topic.compression.codec");
  if (codec >= 0 && codec <= static_cast<std::int32_t>(wire::CompressionType::zstd)) {
    settings.writes.compression.type = static_cast<wire::CompressionType>(codec);
  } else {
    log_warn("Share group state is not compressed, because its codec is unknown", field("codec", codec));
  }
  return settings;
}

Task<void> remove_in(StateMachinePartition& partition, const ShareStateMachine::KeyFilter& matches, bool& is_clean) {
  if (partition.is_loading()) is_clean = false;
  if (!partition.is_active()) co_return;
  const auto& machine = static_cast<ShareStateMachine&>(partition.machine());
  if (std::ranges::none_of(machine.entries(), [&matches](const auto& entry) { return matches(entry.first); }))
    co_return;
  is_clean = false;
  StateMachinePartition::Decide decide = [&](Moment, Effects& effects) { machine.remove_if(matches, effects); };
  const ErrorCode error = co_await partition.execute(std::move(decide));
  if (error != ErrorCode::NONE) log_warn("Failed to delete share group state", field("error", name(error)));
}

}  // namespace

ShareCoordinator::ShareCoordinator(const BrokerConfig& config, HostedReplicas& replicas, const MetadataCache& metadata)
    : CoordinatorHost(replicas, config.node_id, share_state_partitions_of(config),
                      [this] {
                        return std::make_unique<ShareStateMachine>(settings_, [this](const SharePartitionKey& key) {
                          return metadata_.image()->topics.find(key.topic_id, PartitionId{key.partition}) != nullptr ||
                                 has_deletion(*metadata_.image(), key.topic_id);
                        });
                      }),
      replicas_(replicas),
      metadata_(metadata),
      settings_{number_of(config, "share.coordinator.snapshot.update.records.per.snapshot"),
                duration_of(config, "share.coordinator.cold.partition.snapshot.interval.ms")},
      prune_interval_(duration_of(config, "share.coordinator.state.topic.prune.interval.ms")),
      periodic_(*replicas.shards().front()) {}

Task<void> ShareCoordinator::run(ShareStateCommand& command) {
  const std::string key = command.key.coordinator_key();
  const auto decide = [&command](ShareStateMachine& machine, Moment now, Effects& effects) {
    return machine.execute(command, now, effects);
  };
  const auto summarize = [&command](const ShareStateMachine& machine) {
    Effects none;
    return machine.execute(command, Moment{}, none);
  };
  Outcome<ShareStateResult> outcome;
  if (command.operation == ShareStateOperation::read_summary) {
    outcome = co_await read(metadata_.image(), key, summarize);
  } else {
    CoordinatorStopwatch stopwatch(coordinator_metrics(CoordinatorKind::share));
    outcome = co_await execute(metadata_.image(), key, decide);
    if (command.operation == ShareStateOperation::write && outcome.error == ErrorCode::NONE)
      stopwatch.end_step(CoordinatorMeasure::share_write);
  }
  command.result =
      outcome.error == ErrorCode::NONE ? std::move(outcome.value) : ShareStateResult{outcome.error, {}, {}};
}

Task<void> ShareCoordinator::run_all(std::vector<ShareStateCommand>& commands) {
  return visit_concurrently(commands, [this](ShareStateCommand& command) { return run(command); });
}

Task<bool> ShareCoordinator::remove_if(ShareStateMachine::KeyFilter matches) {
  bool is_clean = true;
  const auto visit = [&](StateMachinePartition& partition) { return remove_in(partition, matches, is_clean); };
  co_await partitions().for_each(visit);
  co_return is_clean;
}

Task<void> ShareCoordinator::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  co_await CoordinatorHost::apply(image, changes);
  if (is_stopped_) co_return;
  deleted_topics_.merge(topics_gone_for_good(*image, changes));
  if (!is_removing_ && !deleted_topics_.empty())
    background_.spawn("delete the share group state of deleted topics", remove_deleted_topics());
}

// States belong to topic ids, so a new topic of the same name is not affected.  If this fails, the machine deletes them
// with its next cold snapshots.
Task<void> ShareCoordinator::remove_deleted_topics() {
  is_removing_ = true;
  while (!deleted_topics_.empty()) {
    const std::set<Uuid> topics = std::exchange(deleted_topics_, {});
    const auto is_deleted = [&topics](const SharePartitionKey& key) { return topics.contains(key.topic_id); };
    co_await remove_if(is_deleted);
  }
  is_removing_ = false;
}

void ShareCoordinator::start() {
  background_.spawn("prune share group state",
                    periodic_.run(prune_interval_, prune_interval_, [this] { return prune_all(); }));
}

Task<void> ShareCoordinator::prune_all() {
  const MetadataImagePtr image = metadata_.image();
  const TopicImage* const topic = image->topics.find(StoredTopicView(kShareStateTopic));
  if (topic == nullptr) co_return;
  for (const auto& [index, registration] : topic->partitions) {
    const PartitionKey key{topic->id, index};
    const auto there = [this, key] { return prune(key); };
    co_await call(replicas_.home_of(key), there);
  }
}

Task<void> ShareCoordinator::prune(PartitionKey key) {
  const auto hosted = partitions().find_hosted(key);
  if (!hosted) co_return;
  Offset needed{0};
  StateMachinePartition::Decide read = [&](Moment, Effects&) { needed = machine_of(*hosted).first_needed_offset(); };
  // The command ends when the snapshots that replace the older records are committed.
  const ErrorCode error = co_await hosted->execute(std::move(read));
  const auto partition = replicas_.at_home_of(key).get(key);
  if (error != ErrorCode::NONE || !hosted->is_active() || !partition) co_return;
  if (needed <= (*partition)->log().log_start_offset()) co_return;
  // The followers learn the new start offset from their next fetch.  Nothing depends on it, so this does not wait.
  const auto deleted = co_await (*partition)->upkeep().delete_records(needed, Shard::current()->clock().now());
  if (!deleted && deleted.error() != ReplicaErrc::request_timed_out) {
    log_warn("Failed to prune share group state", field("partition", key.partition.value),
             field("error", deleted.error().message()));
  }
}

Task<void> ShareCoordinator::stop_serving() {
  is_stopped_ = true;
  periodic_.stop();
  co_await stop();
}

}  // namespace muir::server
