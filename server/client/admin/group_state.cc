#include "server/client/admin/group_state.h"

#include <fmt/format.h>

#include "server/client/connection/cluster_layout.h"
#include "wire/codec/reader.h"
#include "wire/schema/alter_share_group_offsets_request.h"
#include "wire/schema/alter_share_group_offsets_response.h"
#include "wire/schema/consumer_group_describe_request.h"
#include "wire/schema/consumer_group_describe_response.h"
#include "wire/schema/consumer_protocol_assignment.h"
#include "wire/schema/describe_groups_request.h"
#include "wire/schema/describe_groups_response.h"
#include "wire/schema/describe_share_group_offsets_request.h"
#include "wire/schema/describe_share_group_offsets_response.h"
#include "wire/schema/offset_commit_request.h"
#include "wire/schema/offset_commit_response.h"
#include "wire/schema/offset_fetch_request.h"
#include "wire/schema/offset_fetch_response.h"
#include "wire/schema/share_group_describe_request.h"
#include "wire/schema/share_group_describe_response.h"
#include "wire/schema/streams_group_describe_request.h"
#include "wire/schema/streams_group_describe_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;

// Later versions name several groups in a request, or topics by their ids.
constexpr std::int16_t kOffsetFetchVersionMax = 7;
constexpr std::int16_t kOffsetCommitVersionMax = 9;

void assign(GroupState::Member& member, std::string_view topic, const std::vector<std::int32_t>& partitions) {
  for (const std::int32_t partition : partitions) member.assignment.emplace(topic, partition);
}

template <class Described>
GroupState::Member& add_member(GroupState& group, const Described& described,
                               std::optional<std::string_view> instance_id) {
  return group.members.emplace_back(
      GroupState::Member{std::string(described.member_id), std::optional<std::string>(instance_id),
                         std::string(described.client_id), std::string(described.client_host)});
}

void take(const wire::DescribeGroupsResponse::DescribedGroup& described, GroupState& group) {
  if (described.group_state == "Dead") return;  // Before version 6, this means that there is no such group.
  group.type = "classic";
  group.protocol_type = described.protocol_type;
  group.assignor = described.protocol_data;
  for (const auto& member : described.members) {
    GroupState::Member& added = add_member(group, member, member.group_instance_id);
    // Clients write the assignment, so it may be malformed.  Version 0 is a prefix of all later versions.
    wire::Reader reader(member.member_assignment);
    wire::ConsumerProtocolAssignment assignment;
    reader.read_int16();
    if (described.protocol_type != "consumer" || !reader.ok() || !decode(reader, 0, assignment)) continue;
    for (const auto& topic : assignment.assigned_partitions) assign(added, topic.topic, topic.partitions);
  }
}

void take(const wire::ConsumerGroupDescribeResponse::DescribedGroup& described, GroupState& group) {
  group.type = group.protocol_type = "consumer";
  group.assignor = described.assignor_name;
  for (const auto& member : described.members) {
    GroupState::Member& added = add_member(group, member, member.instance_id);
    for (const auto& topic : member.assignment.topic_partitions) assign(added, topic.topic_name, topic.partitions);
  }
}

void take(const wire::ShareGroupDescribeResponse::DescribedGroup& described, GroupState& group) {
  group.type = group.protocol_type = "share";
  group.assignor = described.assignor_name;
  for (const auto& member : described.members) {
    GroupState::Member& added = add_member(group, member, std::nullopt);
    for (const auto& topic : member.assignment.topic_partitions) assign(added, topic.topic_name, topic.partitions);
  }
}

// An active task reads its partition of each source topic of its subtopology.
void take(const wire::StreamsGroupDescribeResponse::DescribedGroup& described, GroupState& group) {
  group.type = group.protocol_type = "streams";
  group.assignor = described.assignor_name.value_or("");
  std::map<std::string_view, std::vector<std::string_view>> sources;
  if (described.topology && described.topology->subtopologies) {
    for (const auto& subtopology : *described.topology->subtopologies) {
      auto& topics = sources[subtopology.subtopology_id] = subtopology.source_topics;
      for (const auto& topic : subtopology.repartition_source_topics) topics.push_back(topic.name);
    }
  }
  for (const auto& member : described.members) {
    GroupState::Member& added = add_member(group, member, member.instance_id);
    for (const auto& tasks : member.assignment.active_tasks)
      for (const std::string_view topic : sources[tasks.subtopology_id]) assign(added, topic, tasks.partitions);
  }
}

// Describes the group if it has the type that `Request` is for, and its type is not known yet.
template <class Request, class Response>
OperationResult<> describe_as(ClusterConnection& cluster, const std::string& group_id, GroupState& group) {
  if (group.exists()) return {};
  const auto response = cluster.call<Response>(group.coordinator, Request{{group_id}});
  if (!response && response.error().code == ErrorCode::UNSUPPORTED_VERSION) return {};
  if (!response) return response.error();
  if (response->groups.size() != 1) return refused(ErrorCode::UNKNOWN_SERVER_ERROR, "group " + group_id);
  const auto& described = response->groups[0];
  const ErrorCode code = described.error_code;
  if (code == ErrorCode::GROUP_ID_NOT_FOUND || code == ErrorCode::UNSUPPORTED_VERSION) return {};
  if (code != ErrorCode::NONE) return refused(code, "group " + group_id, described.error_message);
  group.state = described.group_state;
  take(described, group);
  return {};
}

OperationError refused_for(ErrorCode code, std::string_view topic, std::int32_t partition) {
  return refused(code, fmt::format("the group's offset of {}-{}", topic, partition));
}

OperationResult<> read_committed_offsets(ClusterConnection& cluster, const std::string& group_id, GroupState& group) {
  const wire::OffsetFetchRequest request{.group_id = group_id, .topics = std::nullopt};
  const auto response = cluster.call<wire::OffsetFetchResponse>(group.coordinator, request, kOffsetFetchVersionMax);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE) return refused(response->error_code, "the offsets of group " + group_id);
  for (const auto& topic : response->topics) {
    for (const auto& one : topic.partitions) {
      if (one.error_code != ErrorCode::NONE) return refused_for(one.error_code, topic.name, one.partition_index);
      group.positions[{std::string(topic.name), one.partition_index}].offset = one.committed_offset;
    }
  }
  return {};
}

OperationResult<> read_start_offsets(ClusterConnection& cluster, const std::string& group_id, GroupState& group) {
  wire::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({group_id, std::nullopt});
  const auto response = cluster.call<wire::DescribeShareGroupOffsetsResponse>(group.coordinator, request);
  if (!response) return response.error();
  for (const auto& described : response->groups) {
    if (described.error_code != ErrorCode::NONE)
      return refused(described.error_code, "the offsets of group " + group_id, described.error_message);
    for (const auto& topic : described.topics) {
      for (const auto& one : topic.partitions) {
        if (one.error_code != ErrorCode::NONE)
          return refused_for(one.error_code, topic.topic_name, one.partition_index);
        group.positions[{std::string(topic.topic_name), one.partition_index}] = {one.start_offset, one.lag};
      }
    }
  }
  return {};
}

OperationResult<> write_start_offsets(ClusterConnection& cluster, const std::string& group_id, const GroupState& group,
                                      const std::map<PartitionKey, std::int64_t>& offsets) {
  wire::AlterShareGroupOffsetsRequest request{.group_id = group_id};
  for (const auto& [key, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().topic_name != key.first) request.topics.push_back({key.first});
    request.topics.back().partitions.push_back({key.second, offset});
  }
  const auto response = cluster.call<wire::AlterShareGroupOffsetsResponse>(group.coordinator, request);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE)
    return refused(response->error_code, "the offsets of group " + group_id, response->error_message);
  for (const auto& topic : response->responses)
    for (const auto& one : topic.partitions)
      if (one.error_code != ErrorCode::NONE) return refused_for(one.error_code, topic.topic_name, one.partition_index);
  return {};
}

// Calls `take_one` for each result of a response about `groups`, or removes the group if the result is an error.
template <class Result, class Take>
void take_each(const std::vector<Result>& results, GroupStates& groups, std::vector<OperationError>& errors,
               const Take& take_one) {
  for (const Result& result : results) {
    const auto group = groups.find(result.group_id);
    if (group == groups.end()) continue;
    if (result.error_code == ErrorCode::NONE) {
      take_one(result, group->second);
    } else {
      errors.push_back(refused(result.error_code, "group " + group->first));
      groups.erase(group);
    }
  }
}

template <class Request, class Response>
OperationResult<> describe_all_as(ClusterConnection& cluster, std::string_view type, GroupStates& groups,
                                  std::vector<OperationError>& errors) {
  std::vector<std::string_view> ids;
  for (const auto& [id, group] : groups)
    if (group.type == type) ids.emplace_back(id);
  if (ids.empty()) return {};
  const auto response = cluster.call<Response>(groups.begin()->second.coordinator, Request{std::move(ids)});
  if (!response) return response.error();
  take_each(response->groups, groups, errors, [](const auto& described, GroupState& group) { take(described, group); });
  return {};
}

OperationResult<> read_all_offsets(ClusterConnection& cluster, GroupStates& groups,
                                   std::vector<OperationError>& errors) {
  constexpr std::int16_t kLastVersionWithNames = 9;
  wire::OffsetFetchRequest request;
  for (auto& [id, group] : groups) {
    if (!group.is_share_group()) {
      request.groups.push_back({.group_id = id, .topics = std::nullopt});
    } else if (const auto read = read_start_offsets(cluster, id, group); !read) {
      if (read.error().cause == OperationError::Cause::unreachable) return read.error();
      errors.push_back(read.error());
      group.type.clear();  // Its lag is unknown.
    }
  }
  if (request.groups.empty()) return {};
  const auto response =
      cluster.call<wire::OffsetFetchResponse>(groups.begin()->second.coordinator, request, kLastVersionWithNames);
  if (!response) return response.error();
  take_each(response->groups, groups, errors, [](const auto& fetched, GroupState& group) {
    for (const auto& topic : fetched.topics)
      for (const auto& one : topic.partitions)
        group.positions[PartitionKey(topic.name, one.partition_index)].offset = one.committed_offset;
  });
  return {};
}

}  // namespace

std::set<std::string> GroupState::topics() const {
  std::set<std::string> names;
  for (const auto& [key, position] : positions) names.insert(key.first);
  for (const Member& member : members)
    for (const PartitionKey& key : member.assignment) names.insert(key.first);
  return names;
}

OperationResult<> read_groups(ClusterConnection& cluster, GroupStates& groups, std::vector<OperationError>& errors) {
  for (const auto& [type, describe] :
       {std::pair("consumer",
                  &describe_all_as<wire::ConsumerGroupDescribeRequest, wire::ConsumerGroupDescribeResponse>),
        std::pair("classic", &describe_all_as<wire::DescribeGroupsRequest, wire::DescribeGroupsResponse>),
        std::pair("share", &describe_all_as<wire::ShareGroupDescribeRequest, wire::ShareGroupDescribeResponse>),
        std::pair("streams",
                  &describe_all_as<wire::StreamsGroupDescribeRequest, wire::StreamsGroupDescribeResponse>)}) {
    if (const auto described = describe(cluster, type, groups, errors); !described) return described.error();
  }
  return read_all_offsets(cluster, groups, errors);
}

OperationResult<GroupState> find_coordinator(ClusterConnection& cluster, const std::string& group_id) {
  const auto found = locate_coordinator(cluster, group_id);
  if (!found) return found.error();
  if (found->error_code != ErrorCode::NONE) return refused(found->error_code, "the coordinator of group " + group_id);
  return GroupState{.coordinator = found->address, .coordinator_id = found->node_id};
}

OperationResult<GroupState> read_group(ClusterConnection& cluster, const std::string& group_id) {
  auto group = find_coordinator(cluster, group_id);
  if (!group) return group;
  for (const auto describe : {describe_as<wire::ConsumerGroupDescribeRequest, wire::ConsumerGroupDescribeResponse>,
                              describe_as<wire::DescribeGroupsRequest, wire::DescribeGroupsResponse>,
                              describe_as<wire::ShareGroupDescribeRequest, wire::ShareGroupDescribeResponse>,
                              describe_as<wire::StreamsGroupDescribeRequest, wire::StreamsGroupDescribeResponse>}) {
    if (const auto described = describe(cluster, group_id, *group); !described) return described.error();
  }
  if (!group->exists()) return group;
  const auto read = group->is_share_group() ? read_start_offsets(cluster, group_id, *group)
                                            : read_committed_offsets(cluster, group_id, *group);
  if (!read) return read.error();
  return group;
}

OperationResult<> write_offsets(ClusterConnection& cluster, const std::string& group_id, const GroupState& group,
                                const std::map<PartitionKey, std::int64_t>& offsets) {
  if (group.is_share_group()) return write_start_offsets(cluster, group_id, group, offsets);
  wire::OffsetCommitRequest request{.group_id = group_id};
  for (const auto& [key, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().name != key.first) request.topics.push_back({key.first});
    request.topics.back().partitions.push_back({key.second, offset});
  }
  const auto response = cluster.call<wire::OffsetCommitResponse>(group.coordinator, request, kOffsetCommitVersionMax);
  if (!response) return response.error();
  for (const auto& topic : response->topics)
    for (const auto& one : topic.partitions)
      if (one.error_code != ErrorCode::NONE) return refused_for(one.error_code, topic.name, one.partition_index);
  return {};
}

}  // namespace muir::server::operations
