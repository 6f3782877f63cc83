#include "server/coordinator/streams_group/description.h"

#include <algorithm>
#include <utility>

#include "server/coordinator/streams_group/java_map_order.h"

namespace muir::server::streams {
namespace {

using DescribeResponse = wire::StreamsGroupDescribeResponse;
using HeartbeatResponse = wire::StreamsGroupHeartbeatResponse;

std::string_view key_of(const DescribeResponse::KeyValue& pair) { return pair.key; }

std::vector<std::string_view> describe_names(std::vector<std::string_view> names, KeptTexts& keep) {
  std::ranges::sort(names);
  for (std::string_view& name : names) name = keep(name);
  return names;
}

// `ready` is null unless the partition counts are known.
std::vector<DescribeResponse::TopicInfo> describe_topics(const std::vector<InternalTopic>& topics,
                                                         const ConfiguredTopology* ready, KeptTexts& keep) {
  std::vector<DescribeResponse::TopicInfo> described;
  for (const InternalTopic& topic : topics) {
    DescribeResponse::TopicInfo& info = described.emplace_back();
    info.name = keep(topic.name);
    info.partitions = ready == nullptr ? topic.partitions : ready->internal_partitions.at(topic.name);
    info.replication_factor = topic.replication_factor;
    for (const auto& config : topic.topic_configs) info.topic_configs.push_back({keep(config.key), keep(config.value)});
    if (ready != nullptr) sort_as_java_map(info.topic_configs, key_of);
  }
  std::ranges::sort(described, {}, &DescribeResponse::TopicInfo::name);
  return described;
}

DescribeResponse::Topology describe_topology(const Group& group, KeptTexts& keep) {
  const ConfiguredTopology* ready = group.transient.topics.configured.get();
  if (ready != nullptr && !ready->is_ready()) ready = nullptr;
  DescribeResponse::Topology described;
  described.epoch = group.topology->epoch();
  auto& subtopologies = described.subtopologies.emplace();
  for (const Subtopology& one : group.topology->subtopologies()) {
    DescribeResponse::Subtopology& subtopology = subtopologies.emplace_back();
    subtopology.subtopology_id = keep(one.subtopology_id);
    subtopology.source_topics = describe_names(one.source_topics, keep);
    subtopology.repartition_sink_topics = describe_names(one.repartition_sink_topics, keep);
    subtopology.state_changelog_topics = describe_topics(one.state_changelog_topics, ready, keep);
    subtopology.repartition_source_topics = describe_topics(one.repartition_source_topics, ready, keep);
  }
  std::ranges::sort(subtopologies, {}, &DescribeResponse::Subtopology::subtopology_id);
  return described;
}

std::vector<DescribeResponse::TaskOffset> describe_offsets(const TaskOffsets& offsets, KeptTexts& keep) {
  std::vector<DescribeResponse::TaskOffset> described;
  described.reserve(offsets.size());
  for (const auto& [task, offset] : offsets) described.push_back({keep(task.subtopology), task.partition, offset});
  return described;
}

DescribeResponse::Member describe_member(const Group& group, const std::string& id, const Member& member,
                                         KeptTexts& keep) {
  const MemberMetadata& metadata = member.metadata;
  DescribeResponse::Member described;
  described.member_id = keep(id);
  described.member_epoch = member.current.epoch;
  if (metadata.instance_id) described.instance_id = keep(*metadata.instance_id);
  if (metadata.rack_id) described.rack_id = keep(*metadata.rack_id);
  described.client_id = keep(metadata.client_id);
  described.client_host = keep(metadata.client_host);
  described.topology_epoch = metadata.topology_epoch;
  described.process_id = keep(metadata.process_id);
  if (const auto& endpoint = metadata.user_endpoint)
    described.user_endpoint = DescribeResponse::Endpoint{keep(endpoint->host), endpoint->port};
  for (const auto& [key, value] : metadata.client_tags) described.client_tags.push_back({keep(key), keep(value)});
  sort_as_java_map(described.client_tags, key_of);
  if (const auto reported = group.transient.reported.find(id); reported != group.transient.reported.end()) {
    described.task_offsets = describe_offsets(reported->second.offsets, keep);
    described.task_end_offsets = describe_offsets(reported->second.end_offsets, keep);
  }
  set_tasks<DescribeResponse::TaskIds>(described.assignment, member.current.assigned, keep);
  set_tasks<DescribeResponse::TaskIds>(described.target_assignment, group.target_of(id), keep);
  return described;
}

// An input topic may have fewer partitions than its subtopology has tasks.
void add_inputs(const Tasks& tasks, Role role, const ConfiguredTopology& configured, KeptTexts& keep,
                std::vector<HeartbeatResponse::TopicPartition>& inputs) {
  const auto view_of = [](const std::string& id) { return std::string_view(id); };
  for (const auto& ids : list_tasks<HeartbeatResponse::TaskIds>(tasks, role, view_of)) {
    const auto subtopology = configured.subtopologies.find(ids.subtopology_id);
    if (subtopology == configured.subtopologies.end()) continue;
    for (const auto& [topic, count] : subtopology->second.inputs) {
      const auto end = std::ranges::lower_bound(ids.partitions, count);
      if (end != ids.partitions.begin()) inputs.push_back({keep(topic), {ids.partitions.begin(), end}});
    }
  }
}

}  // namespace

void describe_group(const Group& group, DescribedGroup& described, KeptTexts& keep) {
  described.group_state = group.state();
  described.group_epoch = group.metadata.epoch;
  described.assignment_epoch = group.target_epoch;
  described.assignor_name = "sticky";
  if (group.topology != nullptr) described.topology = describe_topology(group, keep);
  for (const auto& [id, member] : group.members.all())
    described.members.push_back(describe_member(group, id, member, keep));
}

HeartbeatResponse::EndpointToPartitions describe_endpoint(const Member& member, const ConfiguredTopology& configured,
                                                          KeptTexts& keep) {
  HeartbeatResponse::EndpointToPartitions described;
  described.user_endpoint = {keep(member.metadata.user_endpoint->host), member.metadata.user_endpoint->port};
  for (const Role role : kRoles) {
    auto& inputs = role == Role::active ? described.active_partitions : described.standby_partitions;
    add_inputs(member.current.assigned, role, configured, keep, inputs);
  }
  return described;
}

}  // namespace muir::server::streams
