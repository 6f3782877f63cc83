#include "server/client/admin/group_lags.h"

#include "server/client/admin/group_progress.h"
#include "server/client/admin/group_state.h"
#include "server/client/admin/groups.h"
#include "server/client/admin/json_values.h"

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
    own.back()[std::string(group.at("group_id").as_string())] = {
        .coordinator = broker->second,
        .type = std::string(group.at("type").as_string()),
        .state = group.at("state").is_string() ? std::string(group.at("state").as_string()) : "Stable"};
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
  std::vector<GroupState*> all;
  for (auto& [id, group] : groups) {
    if (topic) keep_only_topic(group, *topic);
    all.push_back(&group);
  }
  const auto progress = GroupProgress::read(cluster, all, LagAges::kRoutineSecondsMax);
  if (!progress) return progress.error();
  add_warnings(warnings, errors);
  add_warnings(warnings, progress->errors());
  json::array kept;
  for (json::value& listed_row : rows) {
    json::object& row = listed_row.as_object();
    const GroupState& group = groups[std::string(row.at("group_id").as_string())];  // Empty if it could not be read.
    row["member_count"] = json_known(group.exists() ? std::ssize(group.members) : -1);
    progress->add_figures(group, row);
    json::array& names = row["topics"].emplace_array();
    for (const std::string& name : group.topics()) names.push_back(json_text(name));
    if (!topic || !names.empty()) kept.push_back(std::move(row));
  }
  rows = std::move(kept);
  return listed;
}

}  // namespace muir::server::operations
