#include "server/client/balancer/broker_removal.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "server/client/admin/cluster.h"
#include "server/client/admin/json_values.h"
#include "server/client/admin/whole_view.h"
#include "wire/schema/describe_cluster_request.h"
#include "wire/schema/describe_cluster_response.h"
#include "wire/schema/describe_log_dirs_request.h"
#include "wire/schema/describe_log_dirs_response.h"
#include "wire/schema/unregister_broker_request.h"
#include "wire/schema/unregister_broker_response.h"

namespace muir::server::balancer {
namespace {

operations::OperationError removal_refused(BrokerId id, const PartitionKey& key, std::string_view why) {
  return operations::refused(
      wire::ErrorCode::INVALID_REPLICA_ASSIGNMENT, "",
      fmt::format("Broker {} is not removed, because {}-{} {}.", id, key.first, key.second, why));
}

// Prefers a rack that the partition is not in, and then the broker with the fewest bytes and replicas.
std::optional<BrokerId> replacement_for(const PartitionLoad& partition, BrokerId leaving,
                                        const std::map<BrokerId, BrokerLoad>& brokers,
                                        const std::map<BrokerId, BrokerTotals>& totals) {
  const auto rank = [&](BrokerId id) {
    const auto shares_rack = [&](BrokerId other) {
      return other != leaving && brokers.contains(other) && brokers.at(other).rack == brokers.at(id).rack;
    };
    const std::int64_t bytes = partition.size_bytes > 0 ? totals.at(id).bytes : 0;
    return std::tuple(std::ranges::count_if(partition.replicas, shares_rack), bytes, totals.at(id).replicas);
  };
  std::optional<BrokerId> best;
  for (const auto& [id, broker] : brokers) {
    const bool has_room = broker.is_open && broker.room_bytes.value_or(partition.size_bytes) >= partition.size_bytes;
    if (has_room && std::ranges::count(partition.replicas, id) == 0 && (!best || rank(id) < rank(*best))) best = id;
  }
  return best;
}

// Its directories also show the topics that the user may not describe.  The error is one that retry() waits out,
// because the broker deletes its logs a moment after the moves.
OperationResult<> check_has_no_logs(ClusterConnection& cluster, BrokerId id, const std::string& address) {
  const auto dirs =
      cluster.call<wire::DescribeLogDirsResponse>(address, wire::DescribeLogDirsRequest{.topics = std::nullopt});
  if (!dirs) return dirs.error();
  if (dirs->error_code != wire::ErrorCode::NONE) return operations::refused(dirs->error_code, "the log directories");
  for (const auto& dir : dirs->results)
    for (const auto& topic : dir.topics)
      if (!topic.partitions.empty())
        return operations::refused(
            wire::ErrorCode::LEADER_NOT_AVAILABLE, "",
            fmt::format(
                "Broker {} is not removed, because it still has a log of {}. The user needs Describe on all topics.",
                id, topic.name));
  return {};
}

}  // namespace

OperationResult<Plan> plan_removal(const ClusterLoad& load, BrokerId leaving) {
  auto brokers = load.brokers;
  auto totals = totals_of(load);
  Plan plan;
  for (const auto& [key, partition] : load.partitions) {
    if (std::ranges::count(partition.replicas, leaving) == 0) continue;
    if (partition.leader < 0)
      return removal_refused(leaving, key,
                             "has no leader, and the broker may have its only copy. Start the broker, elect another "
                             "leader, or delete the topic");
    if (!partition.is_replaceable)
      return removal_refused(leaving, key, "is being reassigned. Wait for that, or cancel it");
    const auto target = replacement_for(partition, leaving, brokers, totals);
    if (!target)
      return removal_refused(
          leaving, key,
          "would lose a replica: each other running broker has one already, or has no room. Add a broker, raise "
          "--max-disk-percent, or reduce the replicas of the topic");
    Move& move = plan.emplace_back(
        Move{key, partition.replicas, partition.replicas, partition.leader, partition.size_bytes, true});
    std::ranges::replace(move.to, leaving, *target);
    totals[*target].bytes += partition.size_bytes;
    ++totals[*target].replicas;
    if (auto& room = brokers[*target].room_bytes) *room -= partition.size_bytes;
  }
  return plan;
}

OperationResult<> check_removal(ClusterConnection& cluster, const ClusterState& state, BrokerId id) {
  if (auto whole = operations::check_sees_all_topics(cluster); !whole) return whole;
  if (state.layout.brokers.contains(id) && state.layout.brokers.size() == 1)
    return operations::invalid_argument(fmt::format("Broker {} is the only one that runs.", id));
  const auto overview = operations::describe_cluster(cluster);
  if (!overview) return overview.error();
  if (const auto* const quorum = overview->at("quorum").if_object();
      quorum != nullptr && state.layout.brokers.contains(id)) {
    for (const auto& voter : quorum->at("voters").as_array())
      if (voter.at("id") == id)
        return operations::invalid_argument(
            fmt::format("Node {} is also a voter of the metadata quorum, and would stop. "
                        "Remove it with kafka-metadata-quorum remove-controller first.",
                        id));
  }
  if (state.layout.brokers.contains(id) || state.missing_brokers.contains(id)) return {};
  const auto described = cluster.call<wire::DescribeClusterResponse>(
      operations::kAnyBroker, wire::DescribeClusterRequest{.include_fenced_brokers = true});
  if (!described) return described.error();
  if (std::ranges::any_of(described->brokers, [id](const auto& broker) { return broker.broker_id == id; })) return {};
  return operations::refused(wire::ErrorCode::BROKER_ID_NOT_REGISTERED, "",
                             fmt::format("The cluster has no broker {}.", id));
}

OperationResult<> unregister_empty_broker(ClusterConnection& cluster, BrokerId id) {
  auto layout = operations::read_layout(cluster, std::nullopt);
  if (!layout) return layout.error();
  for (const auto& [name, topic] : layout->topics)
    for (const auto& [index, partition] : topic.partitions)
      if (std::ranges::count(partition.replicas, id) > 0)
        return removal_refused(id, {name, index}, "still has a replica there. Run the command again");
  if (const auto running = layout->brokers.extract(id)) {
    const auto check = [&] { return check_has_no_logs(cluster, id, running.mapped()); };
    if (auto checked = cluster.retry("the broker to delete its logs", check); !checked) return checked;
  }
  // The broker itself may stop before it responds.
  const std::string address = layout->brokers.empty() ? "" : layout->brokers.begin()->second;
  const auto response = cluster.call<wire::UnregisterBrokerResponse>(address, wire::UnregisterBrokerRequest{id});
  if (!response) return response.error();
  if (response->error_code == wire::ErrorCode::NONE ||
      response->error_code == wire::ErrorCode::BROKER_ID_NOT_REGISTERED)
    return {};
  return operations::refused(response->error_code, fmt::format("broker {}", id), response->error_message);
}

}  // namespace muir::server::balancer
