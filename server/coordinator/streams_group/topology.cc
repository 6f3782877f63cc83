#include "server/coordinator/streams_group/topology.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/coordinator/machine/record_coding.h"
#include "server/coordinator/streams_group/java_map_order.h"
#include "server/coordinator/streams_group/tasks.h"

namespace muir::server::streams {
namespace {

using RequestedTopics = std::vector<wire::StreamsGroupHeartbeatRequest::TopicInfo>;

std::vector<InternalTopic> to_record(const RequestedTopics& requested) {
  std::vector<InternalTopic> topics;
  for (const auto& one : requested) {
    InternalTopic& topic = topics.emplace_back();
    topic.name = one.name;
    topic.partitions = one.partitions;
    topic.replication_factor = one.replication_factor;
    for (const auto& config : one.topic_configs) topic.topic_configs.push_back({config.key, config.value, {}});
  }
  return topics;
}

ApiError too_many(std::string_view what, std::size_t limit) {
  return {wire::ErrorCode::STREAMS_INVALID_TOPOLOGY, fmt::format("A topology may have at most {} {}.", limit, what)};
}

}  // namespace

MaybeRefusal check_size(const RequestedTopology& topology) {
  if (topology.subtopologies.size() > kSubtopologiesMax) return too_many("subtopologies", kSubtopologiesMax);
  std::size_t topics = 0;
  std::size_t configs = 0;
  for (const auto& one : topology.subtopologies) {
    if (one.subtopology_id.size() > kSubtopologyIdBytesMax) {
      return too_many("bytes in the id of a subtopology", kSubtopologyIdBytesMax);
    }
    topics += one.source_topics.size() + one.repartition_sink_topics.size() + one.repartition_source_topics.size() +
              one.state_changelog_topics.size();
    for (const auto& group : one.copartition_groups) {
      topics += std::max<std::size_t>(1, group.source_topics.size() + group.repartition_source_topics.size());
      topics += group.source_topic_regex.size();
    }
    for (const auto& topic : one.repartition_source_topics) configs += topic.topic_configs.size();
    for (const auto& topic : one.state_changelog_topics) configs += topic.topic_configs.size();
  }
  if (topics > kTopologyTopicsMax) return too_many("references to topics", kTopologyTopicsMax);
  if (configs > kTopologyConfigsMax) return too_many("topic configurations", kTopologyConfigsMax);
  return std::nullopt;
}

std::shared_ptr<const Topology> Topology::from_record(ByteView record_value) {
  auto topology = std::make_shared<Topology>();
  topology->bytes_.assign(record_value.begin(), record_value.end());
  auto value = decode_value<wire::StreamsGroupTopologyValue>(ByteView(topology->bytes_));
  if (!value) return nullptr;
  topology->value_ = std::move(**value);
  topology->index();
  return topology;
}

std::shared_ptr<const Topology> Topology::from_request(const RequestedTopology& requested) {
  wire::StreamsGroupTopologyValue value;
  value.epoch = requested.epoch;
  for (const auto& one : requested.subtopologies) {
    Subtopology& subtopology = value.subtopologies.emplace_back();
    subtopology.subtopology_id = one.subtopology_id;
    subtopology.source_topics = one.source_topics;
    subtopology.state_changelog_topics = to_record(one.state_changelog_topics);
    subtopology.repartition_sink_topics = one.repartition_sink_topics;
    subtopology.repartition_source_topics = to_record(one.repartition_source_topics);
    for (const auto& group : one.copartition_groups) {
      subtopology.copartition_groups.push_back(
          {group.source_topics, group.source_topic_regex, group.repartition_source_topics, {}});
    }
  }
  return from_record(ByteView(encode_value(0, value)));
}

void Topology::index() {
  sort_as_java_map(value_.subtopologies, [](const Subtopology& one) { return one.subtopology_id; });
  for (const Subtopology& one : value_.subtopologies) {
    for (const std::string_view topic : one.source_topics) readers_[topic] = &one;
    for (const InternalTopic& topic : one.repartition_source_topics) readers_[topic.name] = &one;
    for (const InternalTopic& topic : one.state_changelog_topics) required_topics_.push_back(topic.name);
  }
  for (const auto& [topic, reader] : readers_) required_topics_.push_back(topic);
  std::ranges::sort(required_topics_);
  required_topics_.erase(std::unique(required_topics_.begin(), required_topics_.end()), required_topics_.end());
}

const Subtopology* Topology::reader_of(std::string_view topic) const {
  const auto found = readers_.find(topic);
  return found == readers_.end() ? nullptr : found->second;
}

bool Topology::is_same_as(const Topology& other) const {
  return epoch() == other.epoch() && std::ranges::is_permutation(subtopologies(), other.subtopologies());
}

}  // namespace muir::server::streams
