#include "compat-tests/faults/simulation/workloads/group_client.h"

#include <algorithm>

#include "wire/schema/alter_share_group_offsets_request.h"
#include "wire/schema/alter_share_group_offsets_response.h"
#include "wire/schema/delete_groups_request.h"
#include "wire/schema/delete_groups_response.h"
#include "wire/schema/list_groups_request.h"
#include "wire/schema/list_groups_response.h"
#include "wire/schema/offset_commit_request.h"
#include "wire/schema/offset_commit_response.h"
#include "wire/schema/offset_delete_request.h"
#include "wire/schema/offset_delete_response.h"
#include "wire/schema/offset_fetch_request.h"
#include "wire/schema/offset_fetch_response.h"

namespace muir::simulation {

namespace {

// `group` is an OffsetFetchResponse before version 8, or else one of its groups.
template <class Group>
ErrorCode read_group_offsets(const Group& group, GroupOffsets& offsets) {
  for (const auto& topic : group.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::NONE) return partition.error_code;
      offsets[{std::string(topic.name), partition.partition_index}] = partition.committed_offset;
    }
  }
  return group.error_code;
}

}  // namespace

std::string partition_text(const GroupPartition& partition) {
  return fmt::format("{}/{}", partition.first, partition.second);
}

std::string assignment_text(const GroupAssignment& assignment) {
  std::string text;
  for (const GroupPartition& partition : assignment)
    text.append(text.empty() ? "" : ",").append(partition_text(partition));
  return "[" + text + "]";
}

std::int64_t offset_in(const GroupOffsets& offsets, const GroupPartition& partition) {
  const auto found = offsets.find(partition);
  return found == offsets.end() ? -1 : found->second;
}

bool GroupClient::judge(std::string_view request, ErrorCode error, ExpectedErrors expected) {
  return error == ErrorCode::NONE ||
         judge_error(cluster_, fmt::format("{} group={} client={}", request, id_, sender_), error, expected);
}

void GroupClient::expect(std::string_view request, ErrorCode expected, const std::function<ErrorCode()>& send) {
  cluster_.insist(fmt::format("{} group={}", request, id_), [&] {
    const ErrorCode error = send();
    if (error == expected) return true;
    if (judge(request, error))
      violation("missing error", fmt::format("{} group={} expected={}", request, id_, wire::name(expected)));
    return false;
  });
}

ErrorCode GroupClient::commit(const GroupCommit& commit) {
  wire::OffsetCommitRequest request{.group_id = id_,
                                    .generation_id_or_member_epoch = commit.epoch,
                                    .member_id = commit.member_id,
                                    .group_instance_id = commit.instance_id,
                                    .retention_time_ms = commit.retention_ms};
  auto& topic = request.topics.emplace_back();
  if (commit.version >= 10) {
    topic.topic_id = commit.topic_id;
  } else {
    topic.name = commit.partition.first;
  }
  topic.partitions.push_back({.partition_index = commit.partition.second, .committed_offset = commit.offset});
  const auto response = call<wire::OffsetCommitResponse>(request, commit.version);
  const ErrorCode error =
      response ? sole_result(sole_result(response->topics).partitions).error_code : kResponseMissing;
  if (error == ErrorCode::NONE) {
    note(fmt::format("Committed group={} client={} partition={} offset={}", id_, sender_,
                     partition_text(commit.partition), commit.offset));
  }
  return error;
}

ErrorCode GroupClient::delete_offset(const GroupPartition& partition) {
  const wire::OffsetDeleteRequest request{
      .group_id = id_, .topics = {{.name = partition.first, .partitions = {{.partition_index = partition.second}}}}};
  const auto response = call<wire::OffsetDeleteResponse>(request, 0);
  if (!response) return kResponseMissing;
  if (response->error_code != ErrorCode::NONE) return response->error_code;
  return sole_result(sole_result(response->topics).partitions).error_code;
}

ErrorCode GroupClient::delete_group() {
  const wire::DeleteGroupsRequest request{.groups_names = {id_}};
  const auto response = call<wire::DeleteGroupsResponse>(request, version_between(cluster_.random(), 0, 3));
  return response ? sole_result(response->results).error_code : kResponseMissing;
}

ErrorCode GroupClient::alter_share_offset(const GroupPartition& partition, std::int64_t offset) {
  wire::AlterShareGroupOffsetsRequest request{.group_id = id_, .topics = {{.topic_name = partition.first}}};
  request.topics.front().partitions.push_back({.partition_index = partition.second, .start_offset = offset});
  const auto response = call<wire::AlterShareGroupOffsetsResponse>(request, 0);
  if (!response) return kResponseMissing;
  if (response->error_code != ErrorCode::NONE) return response->error_code;
  return sole_result(sole_result(response->responses).partitions).error_code;
}

std::optional<GroupOffsets> GroupClient::fetch_offsets() {
  const std::int16_t version = version_between(cluster_.random(), 2, 9);
  const bool is_batched = version >= 8;
  wire::OffsetFetchRequest request{.require_stable = version >= 7 && cluster_.random().percent(50)};
  if (is_batched) {
    request.groups.push_back({.group_id = id_, .topics = std::nullopt});
  } else {
    request.group_id = id_;
    request.topics.reset();
  }
  GroupOffsets offsets;
  ErrorCode error = kResponseMissing;
  if (const auto response = call<wire::OffsetFetchResponse>(request, version)) {
    error = is_batched ? read_group_offsets(sole_result(response->groups), offsets)
                       : read_group_offsets(*response, offsets);
  }
  if (!judge("OffsetFetch", error)) return std::nullopt;
  return offsets;
}

GroupOffsets GroupClient::await_offsets() {
  std::optional<GroupOffsets> offsets;
  cluster_.insist("OffsetFetch group=" + id_, [&] {
    offsets = fetch_offsets();
    return offsets.has_value();
  });
  return *offsets;
}

std::optional<bool> GroupClient::is_listed() {
  const auto response =
      call<wire::ListGroupsResponse>(wire::ListGroupsRequest(), version_between(cluster_.random(), 0, 5));
  if (!judge("ListGroups", response ? response->error_code : kResponseMissing)) return std::nullopt;
  return std::ranges::any_of(response->groups, [this](const auto& group) { return group.group_id == id_; });
}

}  // namespace muir::simulation
