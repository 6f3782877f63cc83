#include "server/client/admin/groups.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/client/admin/cluster_view.h"
#include "server/client/admin/group_progress.h"
#include "server/client/admin/group_state.h"
#include "server/client/admin/json_values.h"
#include "server/client/admin/partition_lists.h"
#include "server/client/connection/cluster_layout.h"
#include "server/config/files/config_text.h"
#include "wire/schema/delete_groups_request.h"
#include "wire/schema/delete_groups_response.h"
#include "wire/schema/list_groups_request.h"
#include "wire/schema/list_groups_response.h"
#include "wire/schema/offset_delete_request.h"
#include "wire/schema/offset_delete_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;
using Offsets = std::map<PartitionKey, std::int64_t>;

json::value text_or_null(std::string_view text) { return text.empty() ? json::value() : json_text(text); }

OperationError group_not_found(const std::string& group_id) {
  return refused(ErrorCode::GROUP_ID_NOT_FOUND, "", fmt::format("The group {} does not exist.", group_id));
}

OperationError group_not_empty(const std::string& group_id) {
  return refused(ErrorCode::NON_EMPTY_GROUP, "", fmt::format("The group {} has members. Stop them first.", group_id));
}

OperationResult<> list_groups_of(ClusterConnection& cluster, std::int32_t broker_id, const std::string& address,
                                 json::array& groups) {
  const auto response = cluster.call<wire::ListGroupsResponse>(address, wire::ListGroupsRequest());
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE)
    return refused(response->error_code, fmt::format("the groups of broker {}", broker_id));
  for (const auto& group : response->groups) {
    groups.push_back(
        json::object{{"group_id", json_text(group.group_id)},
                     {"type", json_text(group.group_type.empty() ? "classic" : to_lower(group.group_type))},
                     {"state", text_or_null(group.group_state)},
                     {"protocol_type", text_or_null(group.protocol_type)},
                     {"coordinator_id", broker_id}});
  }
  return {};
}

json::array members_of(const GroupState& group) {
  json::array members;
  for (const GroupState::Member& member : group.members) {
    std::map<std::string, std::vector<std::int32_t>> by_topic;
    for (const auto& [topic, partition] : member.assignment) by_topic[topic].push_back(partition);
    json::array assignment;
    for (const auto& [topic, partitions] : by_topic)
      assignment.push_back(json::object{{"topic", json_text(topic)}, {"partitions", json_numbers(partitions)}});
    members.push_back(json::object{{"member_id", json_text(member.id)},
                                   {"instance_id", json_text(member.instance_id)},
                                   {"client_id", json_text(member.client_id)},
                                   {"host", json_text(member.host)},
                                   {"assignment", std::move(assignment)}});
  }
  return sorted_by(std::move(members), {"member_id"});
}

json::array offsets_of(const GroupState& group, const GroupProgress& progress) {
  std::map<PartitionKey, std::set<std::string>> readers;
  for (const GroupState::Member& member : group.members)
    for (const PartitionKey& key : member.assignment) readers[key].insert(member.id);
  json::array offsets;
  for (const auto& [key, position] : group.positions) {
    json::array member_ids;
    for (const std::string& id : readers[key]) member_ids.push_back(json_text(id));
    json::object row{{"topic", json_text(key.first)},
                     {"partition", key.second},
                     {"offset", json_known(position.offset)},
                     {"end_offset", json_known(progress.end_of(key))},
                     {"member_ids", std::move(member_ids)}};
    progress.add_partition_figures(group, key, row);
    offsets.push_back(std::move(row));
  }
  return offsets;
}

// Also sets `starts` to the first offsets of the logs.
OperationResult<Offsets> find_targets(ClusterConnection& cluster, const OffsetReset& reset, const GroupState& group,
                                      PartitionOffsets& starts) {
  std::vector<std::string> names;
  names.reserve(reset.topics.size());
  for (const auto& [name, partitions] : reset.topics) names.push_back(name);
  const auto layout = read_layout(cluster, names);
  if (!layout) return layout.error();
  const auto keys = select_partitions(reset.topics, *layout);
  if (!keys) return keys.error();
  const bool is_by_time = reset.target == OffsetReset::Target::time;
  starts = read_offsets(cluster, *layout, *keys, kEarliestTimestamp);
  if (!starts.errors.empty()) return starts.errors.front();
  const auto firsts = is_by_time ? read_offsets(cluster, *layout, *keys, reset.value) : starts;
  if (!firsts.errors.empty()) return firsts.errors.front();
  const auto ends = read_offsets(cluster, *layout, *keys, kLatestTimestamp);
  if (!ends.errors.empty()) return ends.errors.front();
  Offsets targets;
  for (const PartitionKey& key : *keys) {
    const std::int64_t first = firsts.of(key);
    const std::int64_t end = ends.of(key);
    if (reset.target >= OffsetReset::Target::shift) {
      const auto old = group.positions.find(key);
      if (old == group.positions.end() || old->second.offset < 0) continue;
      const std::int64_t offset = old->second.offset;
      targets[key] = reset.target == OffsetReset::Target::none
                         ? -1
                         : offset + std::min(std::max(reset.value, first - offset), end - offset);
    } else if (reset.target == OffsetReset::Target::offset)
      targets[key] = std::min(std::max(reset.value, first), end);
    else
      targets[key] = reset.target == OffsetReset::Target::latest || first < 0 ? end : first;
  }
  if (targets.empty()) return invalid_argument("The group has no offsets for these partitions.");
  return targets;
}

// The group may have members, if they do not read these topics.
OperationResult<> delete_offsets(ClusterConnection& cluster, const std::string& group_id, const GroupState& group,
                                 const Offsets& offsets) {
  if (group.is_share_group())
    return invalid_argument("The offsets of a share group can only be reset, or deleted with it.");
  wire::OffsetDeleteRequest request{group_id};
  for (const auto& [key, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().name != key.first) request.topics.push_back({key.first});
    request.topics.back().partitions.push_back({key.second});
  }
  const auto response = cluster.call<wire::OffsetDeleteResponse>(group.coordinator, request);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE) return refused(response->error_code, "group " + group_id);
  for (const auto& topic : response->topics)
    for (const auto& one : topic.partitions)
      if (one.error_code != ErrorCode::NONE) return refused(one.error_code, "topic " + std::string(topic.name));
  return {};
}

JsonResult try_reset(ClusterConnection& cluster, OffsetReset reset) {
  const auto group = read_group(cluster, reset.group_id);
  if (!group) return group.error();
  const bool deletes = reset.target == OffsetReset::Target::none;
  if (!deletes && !group->members.empty()) return group_not_empty(reset.group_id);
  if (reset.topics.empty()) {
    if (!group->exists()) return group_not_found(reset.group_id);
    if (group->positions.empty()) return invalid_argument("The group has no offsets. Name the topics to reset.");
    for (const std::string& topic : group->topics()) reset.topics[topic];
  }
  PartitionOffsets starts;
  const auto targets = find_targets(cluster, reset, *group, starts);
  if (!targets) return targets.error();
  if (!reset.is_dry_run) {
    if (const auto written = (deletes ? delete_offsets : write_offsets)(cluster, reset.group_id, *group, *targets);
        !written)
      return written.error();
  }
  json::array offsets;
  for (const auto& [key, target] : *targets) {
    const std::int64_t old = group->positions.contains(key) ? group->positions.at(key).offset : -1;
    offsets.push_back(
        json::object{{"topic", json_text(key.first)},
                     {"partition", key.second},
                     {"old_offset", json_known(old)},
                     {"new_offset", json_known(target)},
                     {"change", deletes ? json::value() : json::value(target - std::max(old, starts.of(key)))}});
  }
  return json::object{
      {"group_id", json_text(reset.group_id)}, {"is_dry_run", reset.is_dry_run}, {"offsets", std::move(offsets)}};
}

JsonResult try_delete(ClusterConnection& cluster, const std::string& group_id) {
  const auto group = find_coordinator(cluster, group_id);
  if (!group) return group.error();
  const auto response =
      cluster.call<wire::DeleteGroupsResponse>(group->coordinator, wire::DeleteGroupsRequest{{group_id}});
  if (!response) return response.error();
  if (response->results.size() != 1) return refused(ErrorCode::UNKNOWN_SERVER_ERROR, "group " + group_id);
  const auto& result = response->results[0];
  if (result.error_code == ErrorCode::GROUP_ID_NOT_FOUND) return group_not_found(group_id);
  if (result.error_code == ErrorCode::NON_EMPTY_GROUP) return group_not_empty(group_id);
  if (result.error_code != ErrorCode::NONE)
    return refused(result.error_code, "group " + group_id, result.error_message);
  return json::object{{"group_id", json_text(group_id)}};
}

}  // namespace

JsonResult list_groups(ClusterConnection& cluster) {
  // If a broker hangs, its groups move to the others while this waits for it.
  const auto first = read_layout(cluster, std::vector<std::string>());
  if (!first) return first.error();
  const auto failures = cluster.connect_all(first->brokers);
  const auto layout = read_layout(cluster, std::nullopt);
  if (!layout) return layout.error();
  json::array groups;
  std::vector<OperationError> errors;
  for (const auto& broker : layout->brokers) {
    if (failures.contains(broker.first)) {
      errors.push_back(
          unreachable(fmt::format("The groups of broker {} are missing: {}", broker.first, failures.at(broker.first))));
      continue;
    }
    const std::string awaited = fmt::format("the groups of broker {}", broker.first);
    cluster.report_progress("Reading " + awaited);
    const auto listed =
        cluster.retry(awaited, [&] { return list_groups_of(cluster, broker.first, broker.second, groups); });
    if (!listed) errors.push_back(listed.error());
  }
  if (!errors.empty() && errors.size() == layout->brokers.size()) return errors.front();
  if (const auto whole = check_coordinators(*layout, "__consumer_offsets", "groups"); !whole)
    errors.push_back(whole.error());
  json::array warnings;
  add_warnings(warnings, errors);
  return json::object{{"groups", sorted_by(std::move(groups), {"group_id"})}, {"warnings", std::move(warnings)}};
}

JsonResult describe_group(ClusterConnection& cluster, const std::string& group_id) {
  auto group = cluster.retry("the coordinator of " + group_id, [&] { return read_group(cluster, group_id); });
  if (!group) return group.error();
  if (!group->exists()) return group_not_found(group_id);
  json::object described{{"group_id", json_text(group_id)},
                         {"type", group->type},
                         {"state", json_text(group->state)},
                         {"protocol_type", text_or_null(group->protocol_type)},
                         {"assignor", text_or_null(group->assignor)},
                         {"coordinator_id", group->coordinator_id},
                         {"members", members_of(*group)}};
  const auto progress = GroupProgress::read(cluster, {&*group}, LagAges::kSecondsMax);
  if (!progress) return progress.error();
  progress->add_figures(*group, described);
  described["offsets"] = offsets_of(*group, *progress);
  add_warnings(described["warnings"].emplace_array(), progress->errors());
  return described;
}

JsonResult delete_group(ClusterConnection& cluster, const std::string& group_id) {
  return cluster.retry("the coordinator of " + group_id, [&] { return try_delete(cluster, group_id); });
}

JsonResult reset_offsets(ClusterConnection& cluster, const OffsetReset& reset) {
  if (reset.value < 0 && reset.target != OffsetReset::Target::shift)
    return invalid_argument("An offset or a time must not be negative.");
  return cluster.retry("the coordinator and the leaders", [&] { return try_reset(cluster, reset); });
}

}  // namespace muir::server::operations
