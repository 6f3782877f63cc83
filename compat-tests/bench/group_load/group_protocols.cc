#include "compat-tests/bench/group_load/group_protocols.h"

#include <algorithm>
#include <utility>

#include "wire/schema/consumer_group_heartbeat_request.h"
#include "wire/schema/consumer_group_heartbeat_response.h"
#include "wire/schema/consumer_protocol_assignment.h"
#include "wire/schema/consumer_protocol_subscription.h"
#include "wire/schema/heartbeat_request.h"
#include "wire/schema/heartbeat_response.h"
#include "wire/schema/join_group_request.h"
#include "wire/schema/join_group_response.h"
#include "wire/schema/leave_group_request.h"
#include "wire/schema/leave_group_response.h"
#include "wire/schema/sync_group_request.h"
#include "wire/schema/sync_group_response.h"

namespace muir::compat {
namespace {

using server::ClientResult;
using wire::ErrorCode;

constexpr std::string_view kProtocolType = "consumer";
constexpr std::string_view kAssignor = "roundrobin";
constexpr std::int16_t kEmbeddedVersion = 3;
constexpr std::int32_t kLeaveEpoch = -1;

// Returns a subscription or an assignment with its version in front.
template <class Message>
OwnedBytes embed(const Message& message) {
  wire::Writer writer;
  writer.write_int16(kEmbeddedVersion);
  CHECK(encode(writer, kEmbeddedVersion, message));
  return writer.take();
}

class ClassicMember final : public GroupMember {
 public:
  using GroupMember::GroupMember;

  void heartbeat() override {
    if (epoch_ == 0) return join();
    send(wire::HeartbeatRequest{.group_id = group_.id, .generation_id = epoch_, .member_id = member_id_});
  }

  void leave() override {
    send(wire::LeaveGroupRequest{.group_id = group_.id, .members = {{.member_id = member_id_}}});
    forget_membership();
  }

  bool waits_for_others() const override {
    return !is_idle() && api_key() == wire::ApiKey::JOIN_GROUP && !member_id_.empty();
  }

 private:
  ClientResult<> take_group_response(ByteView body) override {
    const auto take_it = [this](const auto& response) { return take(response); };
    if (api_key() == wire::ApiKey::JOIN_GROUP) return receive<wire::JoinGroupResponse>(body, take_it);
    if (api_key() == wire::ApiKey::SYNC_GROUP) return receive<wire::SyncGroupResponse>(body, take_it);
    if (api_key() == wire::ApiKey::HEARTBEAT) return receive<wire::HeartbeatResponse>(body, take_it);
    return receive<wire::LeaveGroupResponse>(body, take_it);
  }

  void join() {
    partitions_.clear();
    const OwnedBytes subscription = embed(wire::ConsumerProtocolSubscription{.topics = {group_.topic.name}});
    send(wire::JoinGroupRequest{.group_id = group_.id,
                                .session_timeout_ms = group_.session_timeout_ms,
                                .rebalance_timeout_ms = kRebalanceTimeoutMs,
                                .member_id = member_id_,
                                .protocol_type = kProtocolType,
                                .protocols = {{.name = kAssignor, .metadata = subscription}}});
  }

  ErrorCode take(const wire::JoinGroupResponse& response) {
    if (response.error_code == ErrorCode::MEMBER_ID_REQUIRED) {
      member_id_ = response.member_id;
      join();
      return ErrorCode::NONE;
    }
    if (response.error_code != ErrorCode::NONE) return recover(response.error_code);
    epoch_ = response.generation_id;
    wire::SyncGroupRequest request{.group_id = group_.id,
                                   .generation_id = epoch_,
                                   .member_id = member_id_,
                                   .protocol_type = kProtocolType,
                                   .protocol_name = kAssignor};
    std::vector<OwnedBytes> assignments(response.members.size());  // Only the leader gets the members.
    for (std::size_t i = 0; i < assignments.size(); ++i) {
      assignments[i] = assignment_of(i, assignments.size());
      request.assignments.push_back({.member_id = response.members[i].member_id, .assignment = assignments[i]});
    }
    send(request);
    return ErrorCode::NONE;
  }

  OwnedBytes assignment_of(std::size_t member, std::size_t members) const {
    wire::ConsumerProtocolAssignment assignment{.assigned_partitions = {{.topic = group_.topic.name}}};
    for (std::size_t i = member; i < group_.topic.partitions.size(); i += members) {
      assignment.assigned_partitions[0].partitions.push_back(static_cast<std::int32_t>(i));
    }
    return embed(assignment);
  }

  ErrorCode take(const wire::SyncGroupResponse& response) {
    if (response.error_code != ErrorCode::NONE) return recover(response.error_code);
    wire::Reader reader(response.assignment);
    wire::ConsumerProtocolAssignment assignment;
    const std::int16_t embedded_version = reader.read_int16();
    if (!decode(reader, embedded_version, assignment) || assignment.assigned_partitions.size() != 1) {
      return ErrorCode::CORRUPT_MESSAGE;
    }
    partitions_ = std::move(assignment.assigned_partitions[0].partitions);
    return ErrorCode::NONE;
  }

  ErrorCode take(const wire::HeartbeatResponse& response) { return recover(response.error_code); }
  static ErrorCode take(const wire::LeaveGroupResponse& response) { return response.error_code; }

  // Joins again if `error` asks for that.  Returns it otherwise.
  ErrorCode recover(ErrorCode error) {
    if (error == ErrorCode::REBALANCE_IN_PROGRESS || error == ErrorCode::ILLEGAL_GENERATION) {
      join();
    } else if (error == ErrorCode::UNKNOWN_MEMBER_ID) {
      join_after_removal();
    } else {
      return error;
    }
    return ErrorCode::NONE;
  }
};

class ConsumerMember final : public GroupMember {
 public:
  using GroupMember::GroupMember;

  void heartbeat() override {
    if (epoch_ != 0) return send(unchanged());
    if (member_id_.empty()) member_id_ = Uuid::random().to_string();
    auto request = unchanged();
    request.rebalance_timeout_ms = kRebalanceTimeoutMs;
    request.subscribed_topic_names.emplace().push_back(group_.topic.name);
    request.topic_partitions.emplace();
    send(request);
  }

  void leave() override {
    epoch_ = kLeaveEpoch;
    send(unchanged());
  }

 private:
  wire::ConsumerGroupHeartbeatRequest unchanged() const {
    return {.group_id = group_.id, .member_id = member_id_, .member_epoch = epoch_};
  }

  ClientResult<> take_group_response(ByteView body) override {
    return receive<wire::ConsumerGroupHeartbeatResponse>(body, [this](const auto& response) { return take(response); });
  }

  ErrorCode take(const wire::ConsumerGroupHeartbeatResponse& response) {
    const ErrorCode error = response.error_code;
    if (epoch_ == kLeaveEpoch) {
      forget_membership();
      return error;
    }
    if (error == ErrorCode::UNKNOWN_MEMBER_ID || error == ErrorCode::FENCED_MEMBER_EPOCH) {
      join_after_removal();
      return ErrorCode::NONE;
    }
    if (error != ErrorCode::NONE) return error;
    epoch_ = response.member_epoch;
    if (response.assignment) reconcile(*response.assignment);
    return ErrorCode::NONE;
  }

  void reconcile(const wire::ConsumerGroupHeartbeatResponse::Assignment& assignment) {
    std::vector<std::int32_t> assigned;
    if (!assignment.topic_partitions.empty()) assigned = assignment.topic_partitions[0].partitions;
    std::ranges::sort(assigned);
    if (assigned == partitions_) return;
    partitions_ = std::move(assigned);
    auto request = unchanged();
    request.topic_partitions.emplace().push_back({.topic_id = group_.topic.id, .partitions = partitions_});
    send(request);
  }
};

}  // namespace

std::unique_ptr<GroupMember> make_classic_member(const TargetGroup& group) {
  return std::make_unique<ClassicMember>(group);
}

std::unique_ptr<GroupMember> make_consumer_member(const TargetGroup& group) {
  return std::make_unique<ConsumerMember>(group);
}

}  // namespace muir::compat
