#include "server/client/admin/replica_sizes.h"

#include <fmt/format.h>

#include "server/client/admin/json_values.h"
#include "wire/schema/describe_log_dirs_request.h"
#include "wire/schema/describe_log_dirs_response.h"

namespace muir::server::operations {

std::int64_t ReplicaSizes::of(const PartitionKey& partition, std::int32_t broker_id) const {
  const auto found = bytes.find({partition, broker_id});
  return found == bytes.end() ? -1 : found->second;
}

Figure ReplicaSizes::of_leaders(const std::string& name, const TopicLayout& topic) const {
  Figure size;
  for (const auto& [index, partition] : topic.partitions)
    size += Figure::exact_or_unknown(of({name, index}, partition.leader), "A leader has not told its size.");
  return size;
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
    const Figure size = sizes.of_leaders(name, topic);
    json::object row{{"name", json_text(name)}, {"is_partial", !size.is_exact()}};
    size.add_to(row, "size_bytes");
    topics.push_back(std::move(row));
  }
  return json::object{{"topics", std::move(topics)}, {"warnings", std::move(warnings)}};
}

}  // namespace muir::server::operations
