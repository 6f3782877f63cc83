#include "server/broker/links/source/source_layout.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/metadata/image/topic_rules.h"

namespace muir::server {
namespace {

using DescribedTopic = wire::MetadataResponse::MetadataResponseTopic;

bool is_short_word(std::string_view text) {
  constexpr std::size_t kWordBytesMax = 255;
  return !text.empty() && text.size() <= kWordBytesMax &&
         std::ranges::all_of(text, [](char letter) { return letter > ' ' && letter <= '~'; });
}

LinkResult<std::map<NodeId, NodeAddress>> read_source_brokers(const wire::MetadataResponse& response) {
  // A broker under ZooKeeper responds before it knows the cluster.
  if (response.brokers.empty()) return LinkError{"A broker of the source has no metadata yet."};
  if (response.brokers.size() > SourceLayout::kBrokersMax)
    return LinkError{fmt::format("The source has more than {} brokers.", SourceLayout::kBrokersMax)};
  std::map<NodeId, NodeAddress> brokers;
  for (const auto& broker : response.brokers) {
    const bool has_port = broker.port > 0 && broker.port <= std::numeric_limits<std::uint16_t>::max();
    if (broker.node_id < 0 || !has_port || !is_short_word(broker.host))
      return LinkError{fmt::format("The source advertises no valid address for its broker {}.", broker.node_id)};
    brokers[NodeId{broker.node_id}] = {std::string(broker.host), static_cast<std::uint16_t>(broker.port)};
  }
  return brokers;
}

// A topic has gaps while brokers under ZooKeeper learn of its partitions.
SourceTopic read_source_topic(const DescribedTopic& described) {
  SourceTopic topic{.error = described.error_code, .id = described.topic_id, .is_internal = described.is_internal};
  if (topic.error != wire::ErrorCode::NONE) return topic;
  topic.partitions.resize(described.partitions.size());
  std::vector<bool> is_seen(described.partitions.size());
  std::size_t replicas = SourceLayout::kBrokersMax;  // The fewest, because a reassignment adds some for a while.
  for (const auto& one : described.partitions) {
    const auto index = static_cast<std::size_t>(one.partition_index);
    if (index >= is_seen.size() || is_seen[index]) {
      topic.partitions.clear();
      break;
    }
    is_seen[index] = true;
    topic.partitions[index] = {NodeId{std::max(one.leader_id, -1)}, std::max(one.leader_epoch, -1)};
    replicas = std::min(replicas, one.replica_nodes.size());
  }
  topic.replication_factor = static_cast<std::int32_t>(replicas);
  if (topic.partitions.empty()) return {.error = wire::ErrorCode::LEADER_NOT_AVAILABLE, .id = topic.id};
  return topic;
}

}  // namespace

LinkResult<> SourceLayout::apply(const wire::MetadataResponse& response, const std::vector<std::string>* requested) {
  if (response.error_code != wire::ErrorCode::NONE)
    return LinkError{fmt::format("The source responds to Metadata with {}.", wire::name(response.error_code))};
  if (!is_short_word(response.cluster_id.value_or(""))) return LinkError{"The source has no valid cluster id."};
  auto new_brokers = read_source_brokers(response);
  if (!new_brokers) return new_brokers.error();

  std::set<std::string_view> names;
  if (requested != nullptr) names.insert(requested->begin(), requested->end());
  const auto is_replaced = [&](std::string_view name) { return requested == nullptr || names.contains(name); };
  std::size_t topic_count = response.topics.size();
  std::size_t partition_count = 0;
  for (const DescribedTopic& one : response.topics) partition_count += one.partitions.size();
  for (const auto& [name, one] : topics) {
    if (is_replaced(name)) continue;
    ++topic_count;
    partition_count += one.partitions.size();
  }
  if (topic_count > kTopicsMax || partition_count > kPartitionsMax)
    return LinkError{fmt::format("The source has more than {} topics or {} partitions.", kTopicsMax, kPartitionsMax)};

  std::erase_if(topics, [&](const auto& one) { return is_replaced(one.first); });
  for (const DescribedTopic& one : response.topics) {
    if (one.name && is_replaced(*one.name) && !topic_name_problem(*one.name))
      topics.emplace(*one.name, read_source_topic(one));
  }
  cluster_id = response.cluster_id.value_or("");
  brokers = std::move(*new_brokers);
  return {};
}

const NodeAddress* SourceLayout::address_of(NodeId node) const {
  const auto found = brokers.find(node);
  return found == brokers.end() ? nullptr : &found->second;
}

const SourceTopic* SourceLayout::topic(std::string_view name) const {
  const auto found = topics.find(name);
  return found == topics.end() ? nullptr : &found->second;
}

const SourcePartition* SourceLayout::partition(std::string_view topic_name, std::int32_t index) const {
  const SourceTopic* const found = topic(topic_name);
  if (found == nullptr || index < 0 || index >= std::ssize(found->partitions)) return nullptr;
  return &found->partitions[static_cast<std::size_t>(index)];
}

}  // namespace muir::server
