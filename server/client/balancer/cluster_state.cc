#include "server/client/balancer/cluster_state.h"

#include <algorithm>

#include <fmt/format.h>

#include "wire/schema/describe_cluster_request.h"
#include "wire/schema/describe_cluster_response.h"
#include "wire/schema/describe_log_dirs_request.h"
#include "wire/schema/describe_log_dirs_response.h"
#include "wire/schema/list_partition_reassignments_request.h"
#include "wire/schema/list_partition_reassignments_response.h"

namespace muir::server::balancer {
namespace {

using operations::kAnyBroker;
using operations::refused;
using wire::ErrorCode;
using LogDir = wire::DescribeLogDirsResponse::DescribeLogDirsResult;

// Limits of what is believed of a broker, so that sums of sizes cannot overflow.
constexpr std::int64_t kPartitionBytesMax = std::int64_t{1} << 46;
constexpr std::int64_t kDiskBytesMax = std::int64_t{1} << 56;

void add_partitions(ClusterState& state) {
  for (const auto& [name, topic] : state.layout.topics) {
    for (const auto& [index, layout] : topic.partitions) {
      const auto running = state.reassignments.find({name, index});
      const bool is_moving = running != state.reassignments.end();
      const bool is_whole = !layout.is_offline() && !layout.is_under_replicated() && layout.offline_replicas.empty();
      state.load.partitions[{name, index}] = {is_moving ? running->second.target : layout.replicas, layout.leader, 0,
                                              is_whole && !is_moving, !layout.is_offline() && !is_moving};
      for (const BrokerId id : layout.replicas)
        if (!state.layout.brokers.contains(id)) state.missing_brokers.insert(id);
    }
  }
}

void add_sizes(ClusterLoad& load, const LogDir& dir) {
  for (const auto& topic : dir.topics) {
    for (const auto& replica : topic.partitions) {
      const auto found = load.partitions.find({std::string(topic.name), replica.partition_index});
      if (found == load.partitions.end()) continue;
      PartitionLoad& partition = found->second;
      partition.size_bytes = std::clamp(replica.partition_size, partition.size_bytes, kPartitionBytesMax);
      if (replica.is_future_key) partition.is_movable = false;  // It is moving between two log directories.
    }
  }
}

// The broker chooses the directory of a new replica, so the fullest one that it may choose counts.
void add_room(BrokerLoad& broker, const LogDir& dir, std::int32_t disk_percent_max) {
  if (dir.error_code != ErrorCode::NONE || dir.is_cordoned) return;
  broker.is_open = true;
  if (dir.total_bytes <= 0 || dir.usable_bytes < 0) return;
  const std::int64_t reserve = std::min(dir.total_bytes, kDiskBytesMax) * (100 - disk_percent_max) / 100;
  const std::int64_t room = std::min(dir.usable_bytes, kDiskBytesMax) - reserve;
  broker.room_bytes = std::min(room, broker.room_bytes.value_or(room));
}

OperationResult<> add_brokers(ClusterConnection& cluster, ClusterState& state, std::int32_t disk_percent_max) {
  const auto described = cluster.call<wire::DescribeClusterResponse>(kAnyBroker, wire::DescribeClusterRequest{});
  if (!described) return described.error();
  if (described->error_code != ErrorCode::NONE)
    return refused(described->error_code, "the cluster", described->error_message);
  for (const auto& listed : described->brokers) {
    const auto address = state.layout.brokers.find(listed.broker_id);
    if (address == state.layout.brokers.end()) continue;
    const auto dirs = cluster.call<wire::DescribeLogDirsResponse>(address->second,
                                                                  wire::DescribeLogDirsRequest{.topics = std::nullopt});
    if (!dirs) return dirs.error();
    if (dirs->error_code != ErrorCode::NONE)
      return refused(dirs->error_code, fmt::format("the log directories of broker {}", listed.broker_id));
    BrokerLoad& broker = state.load.brokers[listed.broker_id];
    broker = {std::string(listed.rack.value_or("")), false, std::nullopt};
    for (const LogDir& dir : dirs->results) {
      add_sizes(state.load, dir);
      add_room(broker, dir, disk_percent_max);
    }
  }
  return {};
}

// A replica that is being copied will need up to its whole size.
void reserve_room_for_reassignments(ClusterState& state) {
  for (const auto& [key, reassignment] : state.reassignments) {
    const auto partition = state.load.partitions.find(key);
    if (partition == state.load.partitions.end()) continue;
    for (const BrokerId id : reassignment.adding) {
      const auto broker = state.load.brokers.find(id);
      if (broker != state.load.brokers.end() && broker->second.room_bytes)
        *broker->second.room_bytes -= partition->second.size_bytes;
    }
  }
}

}  // namespace

OperationResult<Reassignments> read_reassignments(ClusterConnection& cluster) {
  const wire::ListPartitionReassignmentsRequest request{.timeout_ms = cluster.broker_timeout_ms()};
  const auto response = cluster.call<wire::ListPartitionReassignmentsResponse>(kAnyBroker, request);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE)
    return refused(response->error_code, "the running reassignments", response->error_message);
  Reassignments running;
  for (const auto& topic : response->topics) {
    for (const auto& partition : topic.partitions) {
      Reassignment& reassignment = running[{std::string(topic.name), partition.partition_index}];
      reassignment = {partition.replicas, partition.adding_replicas};
      for (const BrokerId id : partition.removing_replicas) std::erase(reassignment.target, id);
    }
  }
  return running;
}

OperationResult<ClusterState> read_cluster_state(ClusterConnection& cluster, std::int32_t disk_percent_max) {
  auto reassignments = read_reassignments(cluster);
  if (!reassignments) return reassignments.error();
  auto layout = operations::read_layout(cluster, std::nullopt);
  if (!layout) return layout.error();
  ClusterState state{std::move(*layout), std::move(*reassignments), {}, {}};
  add_partitions(state);
  if (const auto added = add_brokers(cluster, state, disk_percent_max); !added) return added.error();
  reserve_room_for_reassignments(state);
  return state;
}

}  // namespace muir::server::balancer
