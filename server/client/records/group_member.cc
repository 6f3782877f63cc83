#include "server/client/records/group_member.h"

#include <thread>
#include <utility>

#include <fmt/format.h>

#include "server/client/connection/cluster_layout.h"
#include "server/client/records/range_assignment.h"
#include "wire/schema/heartbeat_request.h"
#include "wire/schema/heartbeat_response.h"
#include "wire/schema/join_group_request.h"
#include "wire/schema/leave_group_request.h"
#include "wire/schema/leave_group_response.h"
#include "wire/schema/offset_commit_request.h"
#include "wire/schema/offset_commit_response.h"
#include "wire/schema/offset_fetch_request.h"
#include "wire/schema/offset_fetch_response.h"
#include "wire/schema/sync_group_response.h"

namespace muir::server {
namespace {

using std::chrono::steady_clock;
using wire::ErrorCode;

constexpr std::string_view kProtocolType = "consumer", kAssignor = "range";
constexpr std::int32_t kSessionTimeoutMs = 45'000, kRebalanceTimeoutMs = 60'000;  // Kafka's defaults: 45 s, 5 min.
constexpr std::chrono::seconds kHeartbeatInterval{3};
constexpr std::chrono::milliseconds kCoordinatorBackoff{100};
constexpr std::chrono::seconds kCoordinatorMax{60};  // A cluster that has just started serves groups within this time.
constexpr std::chrono::minutes kJoinMax{6};  // Members that still process records may delay a rebalance: 5 min in Java.

// The last versions that address a single group and identify topics by name.  Every broker supports them.
constexpr std::int16_t kOffsetCommitVersion = 9, kOffsetFetchVersion = 7, kLeaveGroupVersion = 2;

}  // namespace

ClientResult<BrokerClient*> GroupMember::coordinator() {
  if (coordinator_) return coordinator_;
  const RetryTimer timer(kCoordinatorMax, kCoordinatorBackoff);
  const RetryTimer silence(std::chrono::seconds(1));
  for (std::string reported;;) {
    std::string why_not;
    auto found = find_coordinator(why_not);
    if (!found) return found.error();
    coordinator_ = *found;
    if (coordinator_) return coordinator_;
    const std::string problem = fmt::format("group {} has no coordinator: {}", group_, why_not);
    if (!timer.back_off()) return client_error(problem);
    if (silence.is_expired() && std::exchange(reported, problem) != problem) on_problem_(problem);
  }
}

ClientResult<BrokerClient*> GroupMember::find_coordinator(std::string& why_not) {
  const auto later = [&](std::string_view why) -> BrokerClient* {
    why_not = why;
    return nullptr;
  };
  cluster_.disconnect_all();
  const auto response = operations::locate_coordinator(cluster_, group_);
  cluster_.disconnect(operations::kAnyBroker);
  if (!response) return later(response.error().message);
  const ErrorCode error = response->error_code;
  if (error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS) return later(name(error));
  if (error == ErrorCode::COORDINATOR_NOT_AVAILABLE)
    return later(fmt::format("{} (if this lasts, offsets.topic.replication.factor may exceed the number of brokers)",
                             name(error)));
  if (error != ErrorCode::NONE)
    return client_error(fmt::format("group {} has no coordinator: {}", group_, name(error)));
  const auto connected = cluster_.broker(response->address);
  if (!connected) return later(connected.error().message);
  return *connected;
}

ClientResult<> GroupMember::recover(std::string_view request, ErrorCode error) {
  switch (error) {
    case ErrorCode::NOT_COORDINATOR:
    case ErrorCode::COORDINATOR_NOT_AVAILABLE:
      coordinator_ = nullptr;
      [[fallthrough]];
    case ErrorCode::COORDINATOR_LOAD_IN_PROGRESS:
      std::this_thread::sleep_for(kCoordinatorBackoff);
      return {};
    case ErrorCode::UNKNOWN_MEMBER_ID:
      member_id_.clear();
      [[fallthrough]];
    case ErrorCode::ILLEGAL_GENERATION:
    case ErrorCode::REBALANCE_IN_PROGRESS:
      is_joined_ = false;
      return {};
    default:
      return client_error(fmt::format("{} for group {} failed: {}", request, group_, name(error)));
  }
}

ClientResult<std::optional<TopicPartitions>> GroupMember::poll() {
  if (!is_joined_) {
    auto assigned = join();
    if (!assigned) return assigned.error();
    return std::optional(std::move(*assigned));
  }
  if (steady_clock::now() - last_heartbeat_ >= kHeartbeatInterval) {
    const auto sent = send_heartbeat();
    if (!sent) return sent.error();
  }
  return std::optional<TopicPartitions>();
}

ClientResult<TopicPartitions> GroupMember::join() {
  join_deadline_ = steady_clock::now() + kJoinMax;
  for (;;) {
    auto assigned = try_to_join();
    if (!assigned) return assigned.error();
    if (!*assigned) continue;
    is_joined_ = true;
    last_heartbeat_ = steady_clock::now();
    return std::move(**assigned);
  }
}

ClientResult<std::optional<TopicPartitions>> GroupMember::join_again(const ClientError& error) {
  if (steady_clock::now() > join_deadline_) return error;
  coordinator_ = nullptr;
  std::this_thread::sleep_for(kCoordinatorBackoff);
  return std::optional<TopicPartitions>();
}

ClientResult<std::optional<TopicPartitions>> GroupMember::try_to_join() {
  const auto broker = coordinator();
  if (!broker) return broker.error();
  const auto subscription = encode_subscription(topics_);
  if (!subscription) return subscription.error();
  wire::JoinGroupRequest request;
  request.group_id = group_;
  request.session_timeout_ms = kSessionTimeoutMs;
  request.rebalance_timeout_ms = kRebalanceTimeoutMs;
  request.member_id = member_id_;
  request.protocol_type = kProtocolType;
  request.protocols.push_back({.name = kAssignor, .metadata = *subscription, .unknown_tagged_fields = {}});
  const auto response = (*broker)->call<wire::JoinGroupResponse>(request);
  if (!response) return join_again(response.error());
  if (!response->member_id.empty()) member_id_ = response->member_id;
  if (response->error_code == ErrorCode::MEMBER_ID_REQUIRED) return std::optional<TopicPartitions>();
  if (response->error_code != ErrorCode::NONE) {
    const auto recovered = recover("JoinGroup", response->error_code);
    if (!recovered) return recovered.error();
    return std::optional<TopicPartitions>();
  }
  generation_ = response->generation_id;
  return sync(*response);
}

// Assigns the partitions of all subscribed topics to the members.  Only the group's leader does this.
ClientResult<std::vector<wire::SyncGroupRequest::SyncGroupRequestAssignment>> GroupMember::assign(
    const wire::JoinGroupResponse& joined) {
  std::map<std::string, std::vector<std::string>> topics_of_member;
  std::map<std::string, std::int32_t> partition_counts;
  for (const auto& member : joined.members) {
    auto topics = decode_subscription(member.metadata);
    if (!topics) return topics.error();
    for (const std::string& topic : *topics) partition_counts.emplace(topic, 0);
    topics_of_member[std::string(member.member_id)] = std::move(*topics);
  }
  std::vector<std::string> subscribed;
  subscribed.reserve(partition_counts.size());
  for (const auto& [topic, count] : partition_counts) subscribed.push_back(topic);
  const auto client = cluster_.broker(operations::kAnyBroker);
  if (!client) return client.error();
  const auto layout = operations::read_layout_from(**client, subscribed);
  cluster_.disconnect(operations::kAnyBroker);  // The broker may close an idle connection before the next rebalance.
  if (!layout) return layout.error();
  for (const auto& [topic, found] : layout->topics)
    partition_counts[topic] = static_cast<std::int32_t>(found.partitions.size());

  std::vector<wire::SyncGroupRequest::SyncGroupRequestAssignment> assignments;
  assignments_.clear();
  const auto ranges = assign_ranges(topics_of_member, partition_counts);
  for (const auto& member : joined.members) {
    auto encoded = encode_assignment(ranges.at(std::string(member.member_id)));
    if (!encoded) return encoded.error();
    assignments_.push_back(std::move(*encoded));
    assignments.push_back(
        {.member_id = member.member_id, .assignment = assignments_.back(), .unknown_tagged_fields = {}});
  }
  return assignments;
}

ClientResult<std::optional<TopicPartitions>> GroupMember::sync(const wire::JoinGroupResponse& joined) {
  const auto broker = coordinator();
  if (!broker) return broker.error();
  wire::SyncGroupRequest request;
  request.group_id = group_;
  request.generation_id = generation_;
  request.member_id = member_id_;
  request.protocol_type = kProtocolType;
  request.protocol_name = kAssignor;
  if (joined.leader == member_id_) {
    auto assignments = assign(joined);
    if (!assignments) return assignments.error();
    request.assignments = std::move(*assignments);
  }
  const auto response = (*broker)->call<wire::SyncGroupResponse>(request);
  if (!response) return join_again(response.error());
  if (response->error_code != ErrorCode::NONE) {
    const auto recovered = recover("SyncGroup", response->error_code);
    if (!recovered) return recovered.error();
    return std::optional<TopicPartitions>();
  }
  auto partitions = decode_assignment(response->assignment);
  if (!partitions) return partitions.error();
  return std::optional(std::move(*partitions));
}

ClientResult<> GroupMember::send_heartbeat() {
  const auto broker = coordinator();
  if (!broker) return broker.error();
  wire::HeartbeatRequest request;
  request.group_id = group_;
  request.generation_id = generation_;
  request.member_id = member_id_;
  last_heartbeat_ = steady_clock::now();
  const auto response = (*broker)->call<wire::HeartbeatResponse>(request);
  if (!response) {
    coordinator_ = nullptr;  // The next heartbeat looks up the coordinator again.
    return {};
  }
  if (response->error_code == ErrorCode::NONE) return {};
  return recover("Heartbeat", response->error_code);
}

ClientResult<std::map<std::int32_t, std::int64_t>> GroupMember::committed(const std::string& topic_name,
                                                                          const std::vector<std::int32_t>& partitions) {
  std::map<std::int32_t, std::int64_t> offsets;
  for (;;) {
    const auto broker = coordinator();
    if (!broker) return broker.error();
    wire::OffsetFetchRequest request;
    request.group_id = group_;
    request.topics.emplace().push_back(
        {.name = topic_name, .partition_indexes = partitions, .unknown_tagged_fields = {}});
    const auto response = (*broker)->call<wire::OffsetFetchResponse>(request, kOffsetFetchVersion);
    if (!response) return response.error();
    if (response->error_code == ErrorCode::NONE) {
      for (const auto& topic : response->topics)
        for (const auto& partition : topic.partitions)
          if (partition.committed_offset >= 0) offsets[partition.partition_index] = partition.committed_offset;
      return offsets;
    }
    const auto recovered = recover("OffsetFetch", response->error_code);
    if (!recovered) return recovered.error();
  }
}

ClientResult<bool> GroupMember::commit(const OffsetsByTopic& offsets) {
  if (offsets.empty() || member_id_.empty()) return true;
  wire::OffsetCommitRequest request;
  request.group_id = group_;
  request.generation_id_or_member_epoch = generation_;
  const std::string member_id = member_id_;
  request.member_id = member_id;
  for (const auto& [topic_name, positions] : offsets) {
    auto& topic = request.topics.emplace_back();
    topic.name = topic_name;
    for (const auto& [index, offset] : positions) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = index;
      partition.committed_offset = offset;
    }
  }
  const auto deadline = steady_clock::now() + kCoordinatorMax;
  for (;;) {
    const auto error = send_commit(request);
    if (!error) return error.error();
    if (*error == ErrorCode::NONE) return true;
    if (steady_clock::now() > deadline)
      return client_error(fmt::format("cannot commit offsets of group {}: {}", group_, name(*error)));
    const auto recovered = recover("OffsetCommit", *error);
    if (!recovered) return recovered.error();
    if (!is_joined_) return false;
  }
}

// Returns the first error of a partition, or NONE.
ClientResult<ErrorCode> GroupMember::send_commit(const wire::OffsetCommitRequest& request) {
  const auto broker = coordinator();
  if (!broker) return broker.error();
  const auto response = (*broker)->call<wire::OffsetCommitResponse>(request, kOffsetCommitVersion);
  if (!response) return ErrorCode::NOT_COORDINATOR;  // The coordinator may have moved.
  for (const auto& topic : response->topics)
    for (const auto& partition : topic.partitions)
      if (partition.error_code != ErrorCode::NONE) return partition.error_code;
  return ErrorCode::NONE;
}

void GroupMember::leave() {
  if (member_id_.empty() || !coordinator_) return;
  wire::LeaveGroupRequest request;
  request.group_id = group_;
  request.member_id = member_id_;
  static_cast<void>(coordinator_->call<wire::LeaveGroupResponse>(request, kLeaveGroupVersion));
  member_id_.clear();
  is_joined_ = false;
}

}  // namespace muir::server
