#include "server/client/admin/reassignments.h"

#include <algorithm>

#include "server/client/admin/json_values.h"
#include "server/client/admin/replica_sizes.h"
#include "wire/schema/list_partition_reassignments_request.h"
#include "wire/schema/list_partition_reassignments_response.h"

namespace muir::server::operations {

JsonResult list_reassignments(ClusterConnection& cluster) {
  const wire::ListPartitionReassignmentsRequest request{.timeout_ms = cluster.broker_timeout_ms()};
  const auto response = cluster.call<wire::ListPartitionReassignmentsResponse>(kAnyBroker, request);
  if (!response) return response.error();
  if (response->error_code != wire::ErrorCode::NONE)
    return refused(response->error_code, "the reassignments", response->error_message);
  std::vector<std::string> names;
  names.reserve(response->topics.size());
  for (const auto& topic : response->topics) names.emplace_back(topic.name);
  const auto layout = read_layout(cluster, names);
  if (!layout) return layout.error();
  json::array moves, warnings;
  const ReplicaSizes sizes = read_replica_sizes(cluster, *layout, SizedReplicas::all, warnings);
  for (const auto& topic : response->topics) {
    for (const auto& one : topic.partitions) {
      const PartitionKey key(topic.name, one.partition_index);
      const PartitionLayout* const partition = layout->find(key);
      const std::int64_t size = partition == nullptr ? -1 : sizes.of(key, partition->leader);
      std::int64_t copied = size;
      for (const std::int32_t id : one.adding_replicas) copied = std::min(copied, sizes.of(key, id));
      moves.push_back(json::object{{"topic", json_text(topic.name)},
                                   {"partition", one.partition_index},
                                   {"replicas", json_numbers(one.replicas)},
                                   {"adding", json_numbers(one.adding_replicas)},
                                   {"removing", json_numbers(one.removing_replicas)},
                                   {"size_bytes", json_known(size)},
                                   {"copied_bytes", json_known(copied)}});
    }
  }
  return json::object{{"reassignments", sorted_by(std::move(moves), {"topic", "partition"})},
                      {"warnings", std::move(warnings)}};
}

}  // namespace muir::server::operations
