#include "server/coordinator/streams_group/request_checks.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/coordinator/streams_group/reconciliation.h"

namespace muir::server::streams {
namespace {

using Request = wire::StreamsGroupHeartbeatRequest;

ApiError invalid(std::string message) { return {wire::ErrorCode::INVALID_REQUEST, std::move(message)}; }

bool is_blank(std::optional<std::string_view> text) { return text && trim(*text).empty(); }

bool is_empty_list(const std::optional<std::vector<Request::TaskIds>>& tasks) { return tasks && tasks->empty(); }

bool has_patterns(const RequestedTopology& topology) {
  return std::ranges::any_of(topology.subtopologies, [](const auto& one) { return !one.source_topic_regex.empty(); });
}

MaybeRefusal check_join(const Request& request) {
  if (request.rebalance_timeout_ms == -1) return invalid("RebalanceTimeoutMs must be provided in first request.");
  if (!is_empty_list(request.active_tasks)) return invalid("ActiveTasks must be empty when (re-)joining.");
  if (!is_empty_list(request.standby_tasks)) return invalid("StandbyTasks must be empty when (re-)joining.");
  if (!is_empty_list(request.warmup_tasks)) return invalid("WarmupTasks must be empty when (re-)joining.");
  if (!request.topology) return invalid("Topology must be non-null when (re-)joining.");
  for (const auto& subtopology : request.topology->subtopologies) {
    for (const auto& topic : subtopology.state_changelog_topics) {
      if (topic.partitions == 0) continue;
      return ApiError{wire::ErrorCode::STREAMS_INVALID_TOPOLOGY,
                      fmt::format("Changelog topic {} must have an undefined partition count, but it is set to {}.",
                                  topic.name, topic.partitions)};
    }
  }
  return std::nullopt;
}

bool is_too_large(const std::optional<std::vector<Request::TaskOffset>>& offsets) {
  const auto has_long_id = [](const auto& one) { return one.subtopology_id.size() > kSubtopologyIdBytesMax; };
  return offsets && (offsets->size() > kInputPartitionsMax || std::ranges::any_of(*offsets, has_long_id));
}

bool is_too_large(const std::optional<std::vector<Request::TaskIds>>& tasks) {
  if (!tasks) return false;
  std::size_t count = 0;
  for (const auto& ids : *tasks) count += std::max<std::size_t>(1, ids.partitions.size());
  return count > kInputPartitionsMax;
}

MaybeRefusal check_limits(const Request& request) {
  if (request.client_tags && request.client_tags->size() > kClientTagsMax) {
    return invalid(fmt::format("A member may have at most {} client tags.", kClientTagsMax));
  }
  if (is_too_large(request.active_tasks) || is_too_large(request.standby_tasks) || is_too_large(request.warmup_tasks) ||
      is_too_large(request.task_offsets) || is_too_large(request.task_end_offsets)) {
    return invalid(fmt::format("A list may have at most {} tasks, and a subtopology id at most {} bytes.",
                               kInputPartitionsMax, kSubtopologyIdBytesMax));
  }
  return std::nullopt;
}

}  // namespace

MaybeRefusal check_heartbeat(const Request& request) {
  if (request.topology && has_patterns(*request.topology)) {
    return invalid("Regular expressions for source topics are not supported yet.");
  }
  if (is_blank(request.member_id)) return invalid("MemberId can't be empty.");
  if (is_blank(request.group_id)) return invalid("GroupId can't be empty.");
  if (is_blank(request.instance_id)) return invalid("InstanceId can't be empty.");
  if (is_blank(request.rack_id)) return invalid("RackId can't be empty.");
  const std::int32_t epoch = request.member_epoch;
  if (auto refusal = epoch == kJoinEpoch ? check_join(request) : std::nullopt) return refusal;
  if (epoch == kStaticLeaveEpoch && !request.instance_id) return invalid("InstanceId can't be null.");
  if (epoch < kStaticLeaveEpoch) {
    return invalid(fmt::format("MemberEpoch is {}, but must be greater than or equal to -2.", epoch));
  }
  if ((request.active_tasks || request.standby_tasks || request.warmup_tasks) && !OwnedTasks(request).are_reported()) {
    return invalid("If one task-type is non-null, all must be non-null.");
  }
  if (epoch != kJoinEpoch && request.topology) return invalid("Topology can only be provided when (re-)joining.");
  return check_limits(request);
}

}  // namespace muir::server::streams
