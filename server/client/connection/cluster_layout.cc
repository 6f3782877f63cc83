#include "server/client/connection/cluster_layout.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "server/client/connection/broker_client.h"
#include "server/config/tiering/upload_wait.h"
#include "wire/schema/find_coordinator_request.h"
#include "wire/schema/find_coordinator_response.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;

TopicLayout layout_of(const wire::MetadataResponse::MetadataResponseTopic& topic) {
  TopicLayout layout{topic.error_code, topic.topic_id, topic.is_internal, {}};
  for (const auto& partition : topic.partitions) {
    PartitionLayout& added = layout.partitions[partition.partition_index];
    added = {partition.leader_id, partition.leader_epoch, partition.replica_nodes, partition.isr_nodes,
             partition.offline_replicas};
    std::ranges::sort(added.isr);
  }
  return layout;
}

ClusterLayout layout_of(const wire::MetadataResponse& response) {
  ClusterLayout layout;
  layout.controller_id = response.controller_id;
  for (const auto& broker : response.brokers) layout.brokers[broker.node_id] = format_address(broker.host, broker.port);
  for (const auto& topic : response.topics) layout.topics[std::string(topic.name.value_or(""))] = layout_of(topic);
  return layout;
}

// The request has views of `topics`.
wire::MetadataRequest layout_request(const std::vector<std::string>& topics, bool creates_topics) {
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = creates_topics;
  auto& requested = request.topics.emplace();
  for (const std::string& topic : topics) requested.emplace_back().name = topic;
  return request;
}

std::string subject_of(std::string_view topic, std::int32_t partition) {
  return fmt::format("the offsets of {}-{}", topic, partition);
}

void ask_leader(ClusterConnection& cluster, const std::string& address, const wire::ListOffsetsRequest& request,
                PartitionOffsets& found) {
  const auto response = cluster.call<wire::ListOffsetsResponse>(address, request);
  if (!response) return found.errors.push_back(response.error());
  for (const auto& topic : response->topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::NONE) {
        found.errors.push_back(refused(partition.error_code, subject_of(topic.name, partition.partition_index)));
        continue;
      }
      const PartitionKey key{topic.name, partition.partition_index};
      found.offsets[key] = partition.offset;
      if (request.unknown_tagged_fields.find(kUploadWaitTag)) found.upload_waits_ms[key] = partition.timestamp;
    }
  }
}

// Removes the partitions of a request that do not match.  Returns whether any is left.
template <class Predicate>
bool keep_partitions(wire::ListOffsetsRequest& request, std::int64_t timestamp, const Predicate& matches) {
  for (auto& topic : request.topics) {
    std::erase_if(topic.partitions,
                  [&](const auto& one) { return !matches(PartitionKey(topic.name, one.partition_index)); });
    for (auto& partition : topic.partitions) partition.timestamp = timestamp;
  }
  std::erase_if(request.topics, [](const auto& topic) { return topic.partitions.empty(); });
  return !request.topics.empty();
}

// A broker also finds no offset for a time if the first record of that time is deleted and its segment is still there.
// Later records exist then, and the partition gets its first offset.
void find_after_deleted_records(ClusterConnection& cluster, const std::string& address,
                                wire::ListOffsetsRequest request, std::int64_t timestamp, PartitionOffsets& found) {
  constexpr std::int64_t kLargestTimestamp = -3;
  const auto is_doubtful = [&found](const PartitionKey& key) {
    return found.offsets.contains(key) && found.of(key) < 0;
  };
  if (!keep_partitions(request, kLargestTimestamp, is_doubtful)) return;
  const auto largest = cluster.call<wire::ListOffsetsResponse>(address, request);
  std::set<PartitionKey> older;
  for (const auto& topic : largest ? largest->topics : decltype(largest->topics)())
    for (const auto& one : topic.partitions)
      if (one.error_code == ErrorCode::NONE && one.timestamp < timestamp)
        older.emplace(topic.name, one.partition_index);
  // The search is repeated first, because the record may just have arrived.
  for (const std::int64_t wanted : {timestamp, kEarliestTimestamp}) {
    if (!keep_partitions(request, wanted,
                         [&](const PartitionKey& key) { return is_doubtful(key) && !older.contains(key); }))
      return;
    for (const auto& topic : request.topics)
      for (const auto& one : topic.partitions) found.offsets.erase(PartitionKey(topic.name, one.partition_index));
    ask_leader(cluster, address, request, found);
  }
}

}  // namespace

std::string_view ClusterLayout::controller() const {
  const auto found = brokers.find(controller_id);
  return found == brokers.end() ? kAnyBroker : std::string_view(found->second);
}

OperationResult<const TopicLayout*> ClusterLayout::topic(const std::string& name) const {
  const auto found = topics.find(name);
  if (found == topics.end() || found->second.error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
    return refused(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "", fmt::format("The topic {} does not exist.", name));
  if (found->second.error_code != ErrorCode::NONE) return refused(found->second.error_code, "topic " + name);
  return &found->second;
}

const PartitionLayout* ClusterLayout::find(const PartitionKey& partition) const {
  const auto of_topic = topics.find(partition.first);
  if (of_topic == topics.end()) return nullptr;
  const auto found = of_topic->second.partitions.find(partition.second);
  return found == of_topic->second.partitions.end() ? nullptr : &found->second;
}

std::optional<std::vector<std::string>> ClusterLayout::leaders_of(const TopicLayout& layout) const {
  std::vector<std::string> leaders;
  for (const auto& [index, partition] : layout.partitions) {
    const auto leader = brokers.find(partition.leader);
    if (leader == brokers.end() || std::cmp_not_equal(index, leaders.size())) return std::nullopt;
    leaders.push_back(leader->second);
  }
  return leaders;
}

OperationResult<ClusterLayout> read_layout(ClusterConnection& cluster,
                                           const std::optional<std::vector<std::string>>& topics) {
  wire::MetadataRequest request = topics ? layout_request(*topics, false) : layout_request({}, false);
  if (!topics) request.topics.reset();
  const auto response = cluster.call<wire::MetadataResponse>(kAnyBroker, request);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE) return refused(response->error_code, "metadata");
  return layout_of(*response);
}

ClientResult<ClusterLayout> read_layout_from(BrokerClient& broker, const std::vector<std::string>& topics,
                                             bool creates_topics) {
  const auto response = broker.call<wire::MetadataResponse>(layout_request(topics, creates_topics));
  if (!response) return response.error();
  return layout_of(*response);
}

OperationResult<CoordinatorLocation> locate_coordinator(ClusterConnection& cluster, std::string_view group_id) {
  constexpr std::int16_t kLastVersionWithOneKey = 3;
  const auto found = cluster.call<wire::FindCoordinatorResponse>(
      kAnyBroker, wire::FindCoordinatorRequest{.key = group_id}, kLastVersionWithOneKey);
  if (!found) return found.error();
  return CoordinatorLocation{found->error_code, found->node_id, format_address(found->host, found->port)};
}

std::int64_t PartitionOffsets::of(const PartitionKey& partition) const {
  const auto found = offsets.find(partition);
  return found == offsets.end() ? -1 : found->second;
}

PartitionOffsets read_offsets(ClusterConnection& cluster, const ClusterLayout& layout,
                              const std::vector<PartitionKey>& partitions, std::int64_t timestamp) {
  PartitionOffsets found;
  std::map<std::int32_t, wire::ListOffsetsRequest> requests;  // By leader.
  for (const PartitionKey& key : partitions) {
    const PartitionLayout* const partition = layout.find(key);
    if (partition == nullptr || !layout.brokers.contains(partition->leader)) {
      const ErrorCode code = partition ? ErrorCode::LEADER_NOT_AVAILABLE : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
      found.errors.push_back(refused(code, subject_of(key.first, key.second)));
      continue;
    }
    auto& topics = requests[partition->leader].topics;
    if (topics.empty() || topics.back().name != key.first) topics.emplace_back().name = key.first;
    topics.back().partitions.push_back({.partition_index = key.second, .timestamp = timestamp});
  }
  for (auto& [leader, request] : requests) {
    cluster.report_progress(fmt::format("Reading offsets from broker {}", leader));
    request.replica_id = -1;
    if (timestamp == kLatestTieredTimestamp) request.unknown_tagged_fields.add(kUploadWaitTag, {});
    request.timeout_ms = cluster.broker_timeout_ms();
    ask_leader(cluster, layout.brokers.at(leader), request, found);
    if (timestamp > 0) find_after_deleted_records(cluster, layout.brokers.at(leader), request, timestamp, found);
  }
  return found;
}

}  // namespace muir::server::operations
