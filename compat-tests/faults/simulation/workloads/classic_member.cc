#include "compat-tests/faults/simulation/workloads/classic_member.h"

#include <algorithm>

#include "server/coordinator/machine/record_coding.h"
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

namespace muir::simulation {

namespace {

constexpr auto kClassicAssignedTopic = &wire::ConsumerProtocolAssignment::TopicPartition::topic;
constexpr Duration kClassicRebalanceWaitMax = 10s;

template <class Message>
Message decode_classic_message(ByteView bytes) {
  wire::Reader reader(bytes);
  const std::int16_t version = reader.read_int16();
  auto message = server::decode_body<Message>(reader, version);
  if (!message) violation("malformed response", Message::kName);
  return std::move(*message);
}

class ClassicMember final : public GroupMember {
 public:
  ClassicMember(const MemberStart& start, std::vector<std::string_view> topics, ClassicGenerations& generations)
      : GroupMember(start), generations_(generations) {
    id_.clear();
    const wire::ConsumerProtocolSubscription subscription{.topics = std::move(topics)};
    subscription_ = server::encode_value(version_between(random(), 0, 3), subscription);
    // An upgrade between JoinGroup and SyncGroup replaces the chosen protocol with the member's first one.
    if (!group_.changes_protocol && random().percent(50)) std::ranges::reverse(protocols_);
  }

  void poll() override {
    commit_sometimes(instance_id_ ? 7 : 2);
    if (is_synced_) heartbeat();
    if (!is_synced_) join();
  }

  void leave(bool is_permanent) override {
    if (id_.empty() || (instance_id_ && !is_permanent)) return;
    const std::int16_t version = draw_version(3, 5);
    wire::LeaveGroupRequest request{.group_id = group_.id};
    if (version < 3) {
      request.member_id = id_;
    } else {
      request.members.push_back({.member_id = id_, .group_instance_id = instance_id_});
      if (instance_id_ && random().percent(50)) request.members.front().member_id = "";
    }
    const auto response = coordinator_.call<wire::LeaveGroupResponse>(request, version);
    judge("LeaveGroup", response ? response->error_code : kResponseMissing);
  }

 private:
  std::int16_t draw_version(int first_static, int last) {
    return version_between(random(), instance_id_ ? first_static : 0, last);
  }

  bool judge(std::string_view request, ErrorCode error) {
    if (error == ErrorCode::UNKNOWN_MEMBER_ID || error == ErrorCode::FENCED_INSTANCE_ID) id_.clear();
    if (error != ErrorCode::NONE && !is_caused_by_faults(error)) is_synced_ = false;
    // A late JoinGroup of the same instance fences a static member.
    return coordinator_.judge(
        request, error,
        {ErrorCode::UNKNOWN_MEMBER_ID, ErrorCode::ILLEGAL_GENERATION, ErrorCode::REBALANCE_IN_PROGRESS,
         instance_id_ ? ErrorCode::FENCED_INSTANCE_ID : ErrorCode::NONE});
  }

  void heartbeat() {
    const wire::HeartbeatRequest request{
        .group_id = group_.id, .generation_id = epoch_, .member_id = id_, .group_instance_id = instance_id_};
    const auto response = coordinator_.call<wire::HeartbeatResponse>(request, draw_version(3, 4));
    judge("Heartbeat", response ? response->error_code : kResponseMissing);
    if (!group_.context.is_stopping && random().percent(2)) is_synced_ = false;  // As enforceRebalance() does.
  }

  void join() {
    owned_.clear();
    const std::int16_t version = draw_version(5, 9);
    wire::JoinGroupRequest request{.group_id = group_.id,
                                   .session_timeout_ms = static_cast<std::int32_t>(group_.session_timeout / 1ms),
                                   .member_id = id_,
                                   .group_instance_id = instance_id_,
                                   .protocol_type = "consumer"};
    if (version >= 1) request.rebalance_timeout_ms = random().between(2000, 4000);
    for (const std::string_view name : protocols_) request.protocols.push_back({name, subscription_});
    const auto response = coordinator_.call<wire::JoinGroupResponse>(request, version, kClassicRebalanceWaitMax);
    const ErrorCode error = response ? response->error_code : kResponseMissing;
    if (error != ErrorCode::MEMBER_ID_REQUIRED && !judge("JoinGroup", error)) return;
    id_ = response->member_id;
    epoch_ = response->generation_id;
    if (error == ErrorCode::NONE && (group_.context.is_stopping || random().percent(95))) sync(*response);
  }

  // The result depends only on the generation and its members, so a repeated SyncGroup has the same content.
  std::map<std::string, OwnedBytes> assign(const wire::JoinGroupResponse& joined) const {
    std::map<std::string_view, std::set<std::string>> subscribers;
    for (const auto& member : joined.members) {
      const auto subscription = decode_classic_message<wire::ConsumerProtocolSubscription>(member.metadata);
      for (const std::string_view topic : subscription.topics) subscribers[topic].emplace(member.member_id);
    }
    Random choices(static_cast<std::uint64_t>(epoch_));
    std::map<std::string, GroupAssignment> assignments;
    for (const GroupPartition& partition : group_.partitions) {
      const auto& candidates = subscribers[partition.first];
      if (!candidates.empty()) assignments[choices.pick(candidates)].insert(partition);
    }
    std::map<std::string, OwnedBytes> encoded;
    for (const auto& [member, assignment] : assignments) {
      encoded[member] = server::encode_value(
          0, wire::ConsumerProtocolAssignment{.assigned_partitions = entries_from(assignment, kClassicAssignedTopic)});
    }
    return encoded;
  }

  void sync(const wire::JoinGroupResponse& joined) {
    const bool is_leader = joined.leader == id_ && !joined.skip_assignment;
    const auto assignments = is_leader ? assign(joined) : std::map<std::string, OwnedBytes>();
    const std::string protocol(joined.protocol_name.value_or(""));
    const std::int16_t version = draw_version(3, 5);
    wire::SyncGroupRequest request{
        .group_id = group_.id, .generation_id = epoch_, .member_id = id_, .group_instance_id = instance_id_};
    if (version >= 5) {
      request.protocol_type = "consumer";
      request.protocol_name = protocol;
    }
    for (const auto& [member, bytes] : assignments) request.assignments.push_back({member, bytes});
    const auto response = coordinator_.call<wire::SyncGroupResponse>(request, version, kClassicRebalanceWaitMax);
    is_synced_ = judge("SyncGroup", response ? response->error_code : kResponseMissing);
    if (!is_synced_) return;
    claim(decode_classic_assignment(response->assignment));
    if (!group_.changes_protocol) check_generation(is_leader);
  }

  void check_generation(bool is_leader) {
    ClassicGeneration& generation = generations_[epoch_];
    const std::string details = fmt::format("group={} generation={} member={}", group_.id, epoch_, id_);
    const GroupAssignment& first = generation.assignments.try_emplace(owner_name(), owned_).first->second;
    if (first != owned_) {
      violation("two assignments in a generation",
                fmt::format("{} first={} second={}", details, assignment_text(first), assignment_text(owned_)));
    }
    // A static member is also part of a generation that a new coordinator has formed without its JoinGroup.
    if (!is_leader || instance_id_) return;
    if (generation.leader.empty()) generation.leader = id_;
    if (generation.leader != id_) violation("two leaders in a generation", details + " other=" + generation.leader);
  }

  ClassicGenerations& generations_;
  OwnedBytes subscription_;
  std::vector<std::string_view> protocols_{"range", "roundrobin"};
  bool is_synced_ = false;
};

}  // namespace

GroupMemberPtr new_classic_member(const MemberStart& start, std::vector<std::string_view> topics,
                                  ClassicGenerations& generations) {
  return std::make_unique<ClassicMember>(start, std::move(topics), generations);
}

GroupAssignment decode_classic_assignment(ByteView bytes) {
  if (bytes.empty()) return {};
  return assignment_from(decode_classic_message<wire::ConsumerProtocolAssignment>(bytes).assigned_partitions,
                         kClassicAssignedTopic);
}

}  // namespace muir::simulation
