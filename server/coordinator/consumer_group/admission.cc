#include "server/coordinator/consumer_group/admission.h"

#include <algorithm>

#include <fmt/core.h>

#include "server/config/files/config_text.h"
#include "server/coordinator/consumer_group/topic_regex.h"

namespace muir::server::consumer {

using wire::ErrorCode;

namespace {

constexpr std::int16_t kFirstWithOwnMemberId = 1;  // KIP-1082.

constexpr std::string_view kRejoin = "The member must abandon all its partitions and rejoin.";

bool is_blank(std::optional<std::string_view> text) { return text && trim(*text).empty(); }

std::optional<std::string_view> why_invalid_join(const HeartbeatRequest& request) {
  if (request.rebalance_timeout_ms == -1) return "RebalanceTimeoutMs must be provided in first request.";
  if (!request.topic_partitions || !request.topic_partitions->empty()) {
    return "TopicPartitions must be empty when (re-)joining.";
  }
  if (!request.subscribed_topic_names && !request.subscribed_topic_regex) {
    return "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.";
  }
  return std::nullopt;
}

std::optional<std::string_view> why_too_large(const HeartbeatRequest& request) {
  if (request.subscribed_topic_names && request.subscribed_topic_names->size() > kSubscribedTopicsMax) {
    return "SubscribedTopicNames has too many topics.";
  }
  if (!request.topic_partitions) return std::nullopt;
  std::size_t partitions = 0;
  for (const auto& topic : *request.topic_partitions) partitions += topic.partitions.size();
  if (partitions > kReportedPartitionsMax) return "TopicPartitions has too many partitions.";
  return std::nullopt;
}

std::optional<std::string_view> why_invalid(const HeartbeatRequest& request, std::int16_t version) {
  const std::int32_t epoch = request.member_epoch;
  const bool needs_member_id = version >= kFirstWithOwnMemberId || epoch > 0 || epoch == kLeaveEpoch;
  if (needs_member_id && is_blank(request.member_id)) return "MemberId can't be empty.";
  if (is_blank(request.group_id)) return "GroupId can't be empty.";
  if (is_blank(request.instance_id)) return "InstanceId can't be empty.";
  if (is_blank(request.rack_id)) return "RackId can't be empty.";
  if (epoch == kStaticLeaveEpoch && !request.instance_id) return "InstanceId can't be null.";
  if (epoch < kStaticLeaveEpoch) return "MemberEpoch is invalid.";
  const auto reason = epoch == kJoinEpoch ? why_invalid_join(request) : std::nullopt;
  return reason ? reason : why_too_large(request);
}

std::optional<ApiError> check_assignor(std::string_view name, const ConsumerSettings& settings) {
  std::vector<std::string> names;
  for (const Assignor assignor : {Assignor::uniform, Assignor::range}) {
    if (std::ranges::find(settings.assignors, assignor) == settings.assignors.end()) continue;
    if (name == name_of(assignor)) return std::nullopt;
    names.emplace_back(name_of(assignor));
  }
  return ApiError{ErrorCode::UNSUPPORTED_ASSIGNOR,
                  fmt::format("ServerAssignor {} is not supported. Supported assignors: {}.", name, join(names, ", "))};
}

bool reports_only(const HeartbeatRequest& request, const PartitionEpochs& assigned) {
  if (!request.topic_partitions) return false;
  for (const auto& topic : *request.topic_partitions) {
    for (const std::int32_t index : topic.partitions) {
      if (!assigned.contains({topic.topic_id, PartitionId{index}})) return false;
    }
  }
  return true;
}

std::optional<ApiError> check_epoch(const CurrentAssignment& current, const HeartbeatRequest& request) {
  const std::int32_t epoch = request.member_epoch;
  // The previous epoch means that the member has not received the last response.
  const bool is_valid = epoch == current.epoch || (epoch < current.epoch && epoch == current.previous_epoch &&
                                                   reports_only(request, current.assigned));
  if (!is_valid) {
    return ApiError{ErrorCode::FENCED_MEMBER_EPOCH,
                    fmt::format("The consumer group member has a {} member epoch ({}) than the one known by the group "
                                "coordinator ({}). {}",
                                epoch > current.epoch ? "greater" : "smaller", epoch, current.epoch, kRejoin)};
  }
  if (current.state == MemberState::unknown && !reports_only(request, {})) {
    return ApiError{ErrorCode::FENCED_MEMBER_EPOCH,
                    fmt::format("The consumer group member is in a unknown state. {}", kRejoin)};
  }
  return std::nullopt;
}

// A static member takes the place of one that has left, or that uses the classic protocol.  It must not have the id of
// a third member.
std::optional<ApiError> check_take_over(const ConsumerGroup& group, MemberIdentity member) {
  const ConsumerGroup::Entry* owner = group.find_static(member.group_instance_id);
  if (owner == nullptr) return std::nullopt;
  const bool is_released = owner->second.current.epoch == kStaticLeaveEpoch || owner->second.metadata.classic;
  const bool is_id_free = owner->first == member.member_id || group.find(member.member_id) == nullptr;
  if (is_released && is_id_free) return std::nullopt;
  return ApiError{ErrorCode::UNRELEASED_INSTANCE_ID,
                  fmt::format("Static member {} with instance id {} cannot join the group because the instance id is "
                              "owned by {} member.",
                              member.member_id, *member.group_instance_id, owner->first)};
}

std::optional<ApiError> check_regex(const ConsumerGroup& group, std::string_view regex, const TopicRegex* compiled) {
  if (regex.empty() || group.subscribers_of_regex(regex) > 0) return std::nullopt;
  const auto error = compiled != nullptr ? compiled->error() : TopicRegex(regex).error();
  if (!error) return std::nullopt;
  return ApiError{ErrorCode::INVALID_REGULAR_EXPRESSION,
                  fmt::format("SubscribedTopicRegex `{}` is not a valid regular expression: {}.", regex, *error)};
}

}  // namespace

std::optional<ApiError> check_request(const HeartbeatRequest& request, std::int16_t version,
                                      const BrokerConfig& config) {
  if (const auto reason = why_invalid(request, version)) {
    return ApiError{ErrorCode::INVALID_REQUEST, std::string(*reason)};
  }
  if (!request.server_assignor) return std::nullopt;
  return check_assignor(*request.server_assignor, ConsumerSettings::from(config));
}

std::optional<ApiError> check_size(const ConsumerSettings& settings, const ConsumerGroup& group,
                                   MemberIdentity member) {
  if (group.members().size() < settings.group_max_size || group.find(member.member_id) != nullptr ||
      group.find_static(member.group_instance_id) != nullptr) {
    return std::nullopt;
  }
  return ApiError{
      ErrorCode::GROUP_MAX_SIZE_REACHED,
      fmt::format("The consumer group has reached its maximum capacity of {} members.", settings.group_max_size)};
}

std::optional<ApiError> check_member(const ConsumerGroup& group, MemberIdentity member) {
  if (!member.group_instance_id) {
    if (group.find(member.member_id) != nullptr) return std::nullopt;
    return ApiError{ErrorCode::UNKNOWN_MEMBER_ID,
                    fmt::format("Member {} is not a member of group {}.", member.member_id, group.id())};
  }
  const ConsumerGroup::Entry* owner = group.find_static(member.group_instance_id);
  if (owner == nullptr) {
    return ApiError{ErrorCode::UNKNOWN_MEMBER_ID, fmt::format("Instance id {} is unknown.", *member.group_instance_id)};
  }
  if (owner->first == member.member_id) return std::nullopt;
  return ApiError{ErrorCode::FENCED_INSTANCE_ID,
                  fmt::format("Static member {} with instance id {} was fenced by member {}.", member.member_id,
                              *member.group_instance_id, owner->first)};
}

std::optional<ApiError> check_heartbeat(const ConsumerSettings& settings, const ConsumerGroup& group,
                                        const HeartbeatRequest& request, std::string_view member_id,
                                        const TopicRegex* compiled) {
  const MemberIdentity member{member_id, request.instance_id};
  if (auto refusal = check_size(settings, group, member)) return refusal;
  if (request.member_epoch == kJoinEpoch) {
    if (auto refusal = check_take_over(group, member)) return refusal;
  } else {
    if (auto refusal = check_member(group, member)) return refusal;
    if (auto refusal = check_epoch(group.find(member_id)->second.current, request)) return refusal;
  }
  return check_regex(group, request.subscribed_topic_regex.value_or(""), compiled);
}

}  // namespace muir::server::consumer
