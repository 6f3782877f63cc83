#include "server/client/admin/group_lags.h"

#include <set>

#include "server/client/admin/group_state.h"
#include "server/client/admin/groups.h"
#include "server/client/admin/json_values.h"
#include "server/client/admin/partial_sum.h"
#include "server/client/admin/partition_lists.h"

namespace muir::server::operations {
namespace {

constexpr std::size_t kGroupsPerRequest = 100;

GroupStates read_listed_groups(ClusterConnection& cluster, const ClusterLayout& layout, const json::array& listed,
                               std::vector<OperationError>& errors) {
  std::map<std::int32_t, std::vector<GroupStates>> batches;  // By coordinator.
  for (const json::value& group : listed) {
    const auto broker = layout.brokers.find(group.at("coordinator_id").to_number<std::int32_t>());
    if (broker == layout.brokers.end()) continue;
    auto& own = batches[broker->first];
    if (own.empty() || own.back().size() == kGroupsPerRequest) own.emplace_back();
    own.back()[std::string(group.at("group_id").as_string())] = {.coordinator = broker->second,
                                                                 .type = std::string(group.at("type").as_string())};
  }
  GroupStates groups;
  for (auto& [id, own] : batches) {
    const RetryTimer timer(cluster.timeout());
    for (GroupStates& batch : own) {
      const OperationResult<> read = timer.is_expired()
                                         ? refused(wire::ErrorCode::REQUEST_TIMED_OUT, "the lag of further groups")
                                         : read_groups(cluster, batch, errors);
      if (!read) {
        errors.push_back(read.error());
        break;
      }
      groups.merge(batch);
    }
  }
  return groups;
}

void keep_only_topic(GroupState& group, const std::string& topic) {
  std::erase_if(group.positions, [&topic](const auto& entry) { return entry.first.first != topic; });
  for (GroupState::Member& member : group.members)
    std::erase_if(member.assignment, [&topic](const PartitionKey& key) { return key.first != topic; });
}

// `group` does not exist if it could not be read.
void add_lag(const GroupState& group, const PartitionOffsets& ends, json::object& row) {
  PartialSum lag;
  std::set<std::string_view> topics;
  for (const auto& [key, position] : group.positions) {
    lag.add(position.lag_behind(ends.of(key)));
    topics.insert(key.first);
  }
  for (const GroupState::Member& member : group.members)
    for (const PartitionKey& key : member.assignment) topics.insert(key.first);
  row["member_count"] = json_known(group.exists() ? std::ssize(group.members) : -1);
  row["lag"] = json_known(lag.value());
  row["is_partial"] = lag.is_partial() || !group.exists();
  json::array& names = row["topics"].emplace_array();
  for (const std::string_view name : topics) names.push_back(json_text(name));
}

}  // namespace

JsonResult list_group_lags(ClusterConnection& cluster, const std::optional<std::string>& topic) {
  auto listed = list_groups(cluster);
  if (!listed) return listed;
  json::array& rows = listed->as_object()["groups"].as_array();
  json::array& warnings = listed->as_object()["warnings"].as_array();
  const auto brokers = read_layout(cluster, std::vector<std::string>());
  if (!brokers) return brokers.error();
  std::vector<OperationError> errors;
  GroupStates groups = read_listed_groups(cluster, *brokers, rows, errors);
  std::set<PartitionKey> partitions;
  for (auto& [id, group] : groups) {
    if (topic) keep_only_topic(group, *topic);
    for (const auto& [key, position] : group.positions) partitions.insert(key);
  }
  const std::vector<PartitionKey> keys(partitions.begin(), partitions.end());
  const auto layout = read_layout(cluster, topics_of(keys));
  if (!layout) return layout.error();
  const PartitionOffsets ends = read_offsets(cluster, *layout, keys, kLatestTimestamp);
  add_warnings(warnings, errors);
  add_warnings(warnings, ends.errors);
  json::array kept;
  for (json::value& row : rows) {
    add_lag(groups[std::string(row.at("group_id").as_string())], ends, row.as_object());
    if (!topic || !row.at("topics").as_array().empty()) kept.push_back(std::move(row));
  }
  rows = std::move(kept);
  return listed;
}

}  // namespace muir::server::operations
