#include "server/client/admin/replica_sizes.h"

#include <fmt/format.h>

#include "server/client/admin/json_values.h"
#include "server/client/admin/partial_sum.h"
#include "wire/schema/describe_log_dirs_request.h"
#include "wire/schema/describe_log_dirs_response.h"

namespace muir::server::operations {

std::int64_t ReplicaSizes::of(const PartitionKey& partition, std::int32_t broker_id) const {
  const auto found = bytes.find({partition, broker_id});
  return found == bytes.end() ? -1 : found->second;
}

ReplicaSizes read_replica_sizes(ClusterConnection& cluster, const ClusterLayout& layout, SizedReplicas wanted,
                                json::array& warnings) {
  std::map<std::int32_t, wire::DescribeLogDirsRequest> requests;
  for (const auto& [name, topic] : layout.topics) {
    for (const auto& [index, partition] : topic.partitions) {
      for (const std::int32_t id : partition.replicas) {
        if (!layout.brokers.contains(id) || (wanted == SizedReplicas::leaders && id != partition.leader)) continue;
        auto& topics = *requests[id].topics;
        if (topics.empty() || topics.back().topic != name) topics.push_back({name});
        topics.back().partitions.push_back(index);
      }
    }
  }
  ReplicaSizes sizes;
  for (const auto& [id, request] : requests) {
    cluster.report_progress(fmt::format("Reading sizes from broker {}", id));
    const auto response = cluster.call<wire::DescribeLogDirsResponse>(layout.brokers.at(id), request);
    if (!response || response->error_code != wire::ErrorCode::NONE) {
      add_warnings(warnings, {response ? refused(response->error_code, "the sizes of the logs") : response.error()});
      continue;
    }
    for (const auto& dir : response->results)
      for (const auto& topic : dir.topics)
        for (const auto& one : topic.partitions)
          if (!one.is_future_key) sizes.bytes[{PartitionKey(topic.name, one.partition_index), id}] = one.partition_size;
  }
  return sizes;
}

JsonResult list_topic_sizes(ClusterConnection& cluster) {
  const auto layout = read_layout(cluster, std::nullopt);
  if (!layout) return layout.error();
  json::array topics, warnings;
  const ReplicaSizes sizes = read_replica_sizes(cluster, *layout, SizedReplicas::leaders, warnings);
  for (const auto& [name, topic] : layout->topics) {
    PartialSum size;
    for (const auto& [index, partition] : topic.partitions) size.add(sizes.of({name, index}, partition.leader));
    topics.push_back(json::object{
        {"name", json_text(name)}, {"size_bytes", json_known(size.value())}, {"is_partial", size.is_partial()}});
  }
  return json::object{{"topics", std::move(topics)}, {"warnings", std::move(warnings)}};
}

}  // namespace muir::server::operations
