#include "server/client/balancer/executor.h"

#include <algorithm>

#include <fmt/format.h>

#include "wire/base/backoff.h"
#include "wire/schema/alter_partition_reassignments_request.h"
#include "wire/schema/alter_partition_reassignments_response.h"
#include "wire/schema/elect_leaders_request.h"
#include "wire/schema/elect_leaders_response.h"

namespace muir::server::balancer {
namespace {

using operations::ClusterLayout;
using operations::kAnyBroker;
using operations::refused;
using std::chrono::milliseconds;
using wire::ErrorCode;

constexpr std::size_t kBatchMovesMax = 200;  // With those that copy nothing.
constexpr milliseconds kFirstPause{20};
constexpr milliseconds kPauseMax{1000};

// The new replicas of each partition; nullopt cancels its reassignment.
using Targets = std::map<PartitionKey, std::optional<std::vector<BrokerId>>>;

std::string name_of(const PartitionKey& partition) { return fmt::format("{}-{}", partition.first, partition.second); }

std::set<std::string> topics_of(const Plan& moves) {
  std::set<std::string> topics;
  for (const Move& move : moves) topics.insert(move.partition.first);
  return topics;
}

OperationResult<ClusterLayout> read_layout_of(ClusterConnection& cluster, const std::set<std::string>& topics) {
  return operations::read_layout(cluster, std::vector<std::string>(topics.begin(), topics.end()));
}

OperationResult<> reassign(ClusterConnection& cluster, const Targets& targets) {
  if (targets.empty()) return {};
  const auto version = cluster.version_of(kAnyBroker, wire::ApiKey::ALTER_PARTITION_REASSIGNMENTS);
  if (!version) return version.error();
  wire::AlterPartitionReassignmentsRequest request{.timeout_ms = cluster.broker_timeout_ms(),
                                                   .allow_replication_factor_change = *version < 1};
  for (const auto& [key, replicas] : targets) {
    if (request.topics.empty() || request.topics.back().name != key.first) request.topics.push_back({key.first});
    request.topics.back().partitions.push_back({key.second, replicas});
  }
  const auto response = cluster.call<wire::AlterPartitionReassignmentsResponse>(kAnyBroker, request);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE)
    return refused(response->error_code, "reassignments", response->error_message);
  for (const auto& topic : response->responses) {
    for (const auto& partition : topic.partitions) {
      const ErrorCode code = partition.error_code;
      if (code != ErrorCode::NONE && code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION &&
          code != ErrorCode::NO_REASSIGNMENT_IN_PROGRESS)
        return refused(code, fmt::format("the reassignment of {}-{}", topic.name, partition.partition_index),
                       partition.error_message);
    }
  }
  return {};
}

// Returns whether `move` is still safe, and then takes its room from `load`.
bool admit(const Move& move, ClusterLoad& load) {
  const auto partition = load.partitions.find(move.partition);
  if (partition == load.partitions.end() || partition->second.replicas != move.from) return false;
  if (!(move.is_removal ? partition->second.is_replaceable : partition->second.is_movable)) return false;
  const std::int64_t size = partition->second.size_bytes;
  for (const BrokerId id : move.added()) {
    const auto broker = load.brokers.find(id);
    if (broker == load.brokers.end() || !broker->second.is_open || broker->second.room_bytes.value_or(size) < size)
      return false;
  }
  for (const BrokerId id : move.added())
    if (auto& room = load.brokers.at(id).room_bytes) *room -= size;
  return true;
}

// Returns a broker that should copy the partition and cannot.
std::optional<BrokerId> failed_destination(const ClusterLayout& layout, const PartitionKey& key,
                                           const Reassignment& reassignment) {
  const operations::PartitionLayout* const partition = layout.find(key);
  for (const BrokerId id : reassignment.adding) {
    if (!layout.brokers.contains(id) ||
        (partition != nullptr && std::ranges::count(partition->offline_replicas, id) > 0))
      return id;
  }
  return std::nullopt;
}

struct RunningMoves {
  std::size_t count = 0;
  Targets stuck;  // The moves whose destination broker has failed.
  BrokerId failed_broker = -1;
};

OperationResult<RunningMoves> look_at(ClusterConnection& cluster, const std::set<PartitionKey>& partitions) {
  auto reassignments = read_reassignments(cluster);
  if (!reassignments) return reassignments.error();
  std::erase_if(*reassignments, [&partitions](const auto& entry) { return !partitions.contains(entry.first); });
  RunningMoves running{.count = reassignments->size()};
  if (running.count == 0) return running;
  std::set<std::string> topics;
  for (const auto& [key, reassignment] : *reassignments) topics.insert(key.first);
  const auto layout = read_layout_of(cluster, topics);
  if (!layout) return layout.error();
  for (const auto& [key, reassignment] : *reassignments) {
    const auto broker = failed_destination(*layout, key, reassignment);
    if (!broker) continue;
    running.failed_broker = *broker;
    running.stuck[key] = std::nullopt;
  }
  return running;
}

// Returns the error with which the run ends.
operations::OperationError cancel_stuck(ClusterConnection& cluster, const RunningMoves& running) {
  if (const auto cancelled = reassign(cluster, running.stuck); !cancelled) return cancelled.error();
  return refused(ErrorCode::BROKER_NOT_AVAILABLE, "",
                 fmt::format("Broker {} or its log directory has failed, so the moves to it were cancelled.",
                             running.failed_broker));
}

}  // namespace

OperationResult<> Executor::resume() {
  const auto running = remove_throttles();
  if (!running) return running.error();
  if (running->empty()) return {};
  if (auto replaced = throttles_.replace_rates(settings_.throttle_bytes_per_second); !replaced) return replaced;
  const auto waited = wait_for_reassignments(*running);
  const auto removed = remove_throttles();
  return waited && !removed ? removed.error() : waited;
}

OperationResult<> Executor::execute(const Plan& plan) {
  if (plan.empty()) return {};
  OperationResult<> outcome;
  for (auto next = plan.begin(); outcome && next != plan.end();) {
    Plan batch;
    for (std::int32_t copies = 0;
         next != plan.end() && copies < settings_.batch_size && batch.size() < kBatchMovesMax;) {
      if (!next->added().empty()) ++copies;
      batch.push_back(*next++);
    }
    outcome = pause(milliseconds(0));
    if (outcome) outcome = run_batch(std::move(batch));
  }
  const auto removed = remove_throttles();
  return outcome && !removed ? removed.error() : outcome;
}

OperationResult<> Executor::run_batch(Plan batch) {
  const auto planned = std::ssize(batch);
  auto state = read_cluster_state(cluster_, settings_.disk_percent_max);
  if (!state) return state.error();
  std::erase_if(batch, [&state](const Move& move) { return !admit(move, state->load); });
  Targets targets;
  std::set<PartitionKey> partitions;
  for (const Move& move : batch) {
    if (move.to != move.from) targets[move.partition] = move.to;
    partitions.insert(move.partition);
  }
  const std::set<std::string> topics = topics_of(batch);

  if (auto set = throttle(batch, state->layout); !set) return set;
  if (auto started = reassign(cluster_, targets); !started) return started;
  // Until now another run could take these throttles for leftovers and remove them.  The moves run in any case.
  if (const auto set = throttle(batch, state->layout); !set) progress_.warnings.insert(set.error().to_string());
  if (auto waited = wait_for_reassignments(partitions); !waited) return waited;
  if (auto reached = keep_those_that_reach(batch, false); !reached) return reached;
  if (const auto removed = throttles_.remove_replicas(topics); !removed) return removed.error();
  if (auto elected = elect_leaders(batch); !elected) return elected;

  progress_.moves += std::ssize(batch);
  progress_.skipped_moves += planned - std::ssize(batch);
  for (const Move& move : batch) progress_.copied_bytes += move.copied_bytes();
  hooks_.on_progress(progress_, 0);
  return {};
}

OperationResult<> Executor::throttle(const Plan& batch, const ClusterLayout& layout) {
  const auto with_other_rate = throttles_.set(batch, layout, settings_.throttle_bytes_per_second);
  if (!with_other_rate) return with_other_rate.error();
  for (const BrokerId id : *with_other_rate)
    progress_.warnings.insert(
        fmt::format("Broker {} already has a throttled rate, which also limits these moves.", id));
  return {};
}

// Failed requests are repeated until the timeout, because a long move has to survive the election of a controller.
OperationResult<> Executor::wait_for_reassignments(const std::set<PartitionKey>& partitions) {
  auto last_response = std::chrono::steady_clock::now();
  for (Backoff backoff(kFirstPause, kPauseMax);;) {
    const auto running = look_at(cluster_, partitions);
    const auto now = std::chrono::steady_clock::now();
    if (!running && now - last_response >= cluster_.timeout()) return running.error();
    if (running) {
      last_response = now;
      if (running->count == 0) return {};
      if (!running->stuck.empty()) return cancel_stuck(cluster_, *running);
      hooks_.on_progress(progress_, running->count);
    }
    if (auto paused = pause(backoff.next()); !paused) return paused;
  }
}

OperationResult<> Executor::elect_leaders(const Plan& batch) {
  if (batch.empty()) return {};
  wire::ElectLeadersRequest request{.timeout_ms = cluster_.broker_timeout_ms()};
  auto& topics = request.topic_partitions.emplace();
  for (const Move& move : batch) {
    if (topics.empty() || topics.back().topic != move.partition.first) topics.push_back({move.partition.first});
    topics.back().partitions.push_back(move.partition.second);
  }
  const auto response = cluster_.call<wire::ElectLeadersResponse>(kAnyBroker, request);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE) return refused(response->error_code, "the election of leaders");
  Plan elected = batch;
  for (const auto& topic : response->replica_election_results) {
    for (const auto& partition : topic.partition_result) {
      if (partition.error_code == ErrorCode::NONE || partition.error_code == ErrorCode::ELECTION_NOT_NEEDED) continue;
      const PartitionKey key{topic.topic, partition.partition_id};
      progress_.warnings.insert(refused(partition.error_code, "the leader of " + name_of(key)).to_string());
      std::erase_if(elected, [&key](const Move& move) { return move.partition == key; });
    }
  }
  return keep_those_that_reach(elected, true);
}

// Waits until the broker of this connection shows the result of each move, because its metadata follows the
// controller's.  Removes the moves of deleted topics, and those that another client has cancelled or replaced.
OperationResult<> Executor::keep_those_that_reach(Plan& batch, bool with_leader) {
  const auto deadline = std::chrono::steady_clock::now() + cluster_.timeout();
  for (Backoff backoff(kFirstPause, kPauseMax); !batch.empty();) {
    const auto layout = read_layout_of(cluster_, topics_of(batch));
    if (!layout) return layout.error();
    std::erase_if(batch, [&layout](const Move& move) { return layout->find(move.partition) == nullptr; });
    const auto is_pending = [&](const Move& move) {
      const operations::PartitionLayout& partition = *layout->find(move.partition);
      return partition.replicas != move.to || (with_leader && partition.leader != move.to.front());
    };
    if (std::chrono::steady_clock::now() >= deadline) std::erase_if(batch, is_pending);
    if (std::ranges::none_of(batch, is_pending)) break;
    if (auto paused = pause(backoff.next()); !paused) return paused;
  }
  return {};
}

// Returns the partitions that are still being moved under a throttle of the balancer.
OperationResult<std::set<PartitionKey>> Executor::remove_throttles() {
  const auto layout = operations::read_layout(cluster_, std::nullopt);
  if (!layout) return layout.error();
  std::set<std::string> topics;
  for (const auto& [name, topic] : layout->topics) topics.insert(name);
  auto running = throttles_.remove_replicas(topics);
  if (!running || !running->empty()) return running;
  if (const auto removed = throttles_.replace_rates(std::nullopt); !removed) return removed.error();
  return running;
}

OperationResult<> Executor::pause(milliseconds time) const {
  if (hooks_.pause(time)) return {};
  return operations::unreachable("Balancing was interrupted.");
}

}  // namespace muir::server::balancer
