#include "server/coordinator/streams_group/topology_descriptions.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/keys/streams_plugins.h"

namespace muir::server::streams {
namespace {

using PushedNode = wire::StreamsGroupTopologyDescriptionUpdateRequest::TopologyDescriptionNode;
using Node = wire::StreamsGroupDescribeResponse::TopologyDescriptionNode;

constexpr std::int8_t kSource = 1;
constexpr std::int8_t kProcessor = 2;
constexpr std::int8_t kSink = 3;

std::vector<std::string_view> distinct(const std::vector<std::string_view>& names, KeptTexts& keep) {
  std::set<std::string_view> seen;
  std::vector<std::string_view> kept;
  for (const std::string_view name : names) {
    if (seen.insert(name).second) kept.push_back(keep(name));
  }
  return kept;
}

// Copies the fields that a node of its type has.
MaybeRefusal copy_node(const PushedNode& pushed, Node& node, KeptTexts& keep) {
  if (pushed.node_type < kSource || pushed.node_type > kSink) {
    return ApiError{wire::ErrorCode::INVALID_REQUEST, fmt::format("Unknown topology node type: {}", +pushed.node_type)};
  }
  node.name = keep(pushed.name);
  node.node_type = pushed.node_type;
  node.successors = distinct(pushed.successors, keep);
  if (pushed.node_type == kSource) node.source_topics = distinct(pushed.source_topics, keep);
  if (pushed.node_type == kProcessor) node.stores = distinct(pushed.stores, keep);
  if (pushed.node_type == kSink && pushed.sink_topic) node.sink_topic = keep(*pushed.sink_topic);
  return std::nullopt;
}

MaybeRefusal copy_description(const TopologyDescriptions::Pushed& pushed, TopologyDescription& copy) {
  for (const auto& one : pushed.subtopologies) {
    auto& subtopology = copy.value.subtopologies.emplace_back();
    subtopology.subtopology_id = copy.keep(one.subtopology_id);
    for (const PushedNode& node : one.nodes) {
      if (auto refusal = copy_node(node, subtopology.nodes.emplace_back(), copy.keep)) return refusal;
    }
  }
  for (const auto& one : pushed.global_stores) {
    auto& store = copy.value.global_stores.emplace_back();
    if (auto refusal = copy_node(one.source, store.source, copy.keep)) return refusal;
    if (auto refusal = copy_node(one.processor, store.processor, copy.keep)) return refusal;
    if (one.source.node_type != kSource || one.processor.node_type != kProcessor) {
      return ApiError{wire::ErrorCode::INVALID_REQUEST,
                      "Global store must be composed of a source and a processor node."};
    }
  }
  return std::nullopt;
}

std::size_t bytes_of_node(const Node& node) {
  constexpr std::size_t kTextBytes = 64;
  std::size_t bytes = sizeof(Node) + 2 * kTextBytes + node.name.size() + node.sink_topic.value_or("").size();
  for (const auto* names : {&node.successors, &node.source_topics, &node.stores}) {
    for (const std::string_view name : *names) bytes += kTextBytes + name.size();
  }
  return bytes;
}

std::size_t bytes_of_description(const TopologyDescription& description) {
  std::size_t bytes = sizeof(description);
  for (const auto& one : description.value.subtopologies) {
    bytes += 2 * sizeof(one) + one.subtopology_id.size();
    for (const Node& node : one.nodes) bytes += bytes_of_node(node);
  }
  for (const auto& one : description.value.global_stores)
    bytes += bytes_of_node(one.source) + bytes_of_node(one.processor);
  return bytes;
}

}  // namespace

bool keeps_topology_descriptions(const BrokerConfig& config) {
  const std::string name = config.value("group.streams.topology.description.plugin.class").value_or("");
  return trim(name) == kInMemoryTopologyDescriptions;
}

std::shared_ptr<const TopologyDescription> TopologyDescriptions::find(std::string_view group_id) const {
  const auto found = entries_.find(group_id);
  return found == entries_.end() ? nullptr : found->second.description;
}

std::size_t TopologyDescriptions::bytes_of(std::string_view group_id) const {
  const auto description = find(group_id);
  return description == nullptr ? 0 : description->memory_bytes;
}

bool TopologyDescriptions::should_request(std::string_view group_id, Instant now) {
  constexpr std::chrono::seconds kWaitMax{3'600};
  Entry& entry = entries_[std::string(group_id)];
  if (entry.description != nullptr || now < entry.next_request) return false;
  entry.next_request = now + entry.wait;
  entry.wait = std::min(2 * entry.wait, kWaitMax);
  return true;
}

MaybeRefusal TopologyDescriptions::store(std::string_view group_id, const Pushed& pushed, Effects& effects) {
  auto description = std::make_shared<TopologyDescription>();
  if (auto refusal = copy_description(pushed, *description)) return refusal;
  const std::size_t bytes = bytes_of_description(*description);
  if (!effects.reserve(bytes - std::min(bytes, bytes_of(group_id)))) return ApiError(wire::ErrorCode::POLICY_VIOLATION);
  description->memory_bytes = bytes;
  effects.if_accepted.emplace_back(
      [this, id = std::string(group_id), description](Effects&) { entries_[id].description = description; });
  return std::nullopt;
}

}  // namespace muir::server::streams
