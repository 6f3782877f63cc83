#include "server/coordinator/streams_group/streams_groups.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/coordinator/machine/with_prefix.h"

namespace muir::server::streams {
namespace {

using wire::ErrorCode;

constexpr std::int16_t kFirstCommitWithMemberEpoch = 9;
constexpr std::int16_t kFirstHeartbeatWithDescriptions = 1;

// The values of topology_description_status.
constexpr std::int8_t kDescriptionNotStored = 1;
constexpr std::int8_t kDescriptionAvailable = 3;

// Applies the value of a record to its group.
struct ValueReplay {
  Group& group;
  const std::string& member_id;

  void operator()(GroupMetadata& metadata) const { group.metadata = std::move(metadata); }
  void operator()(MemberMetadata& metadata) const { group.members.set_metadata(member_id, std::move(metadata)); }
  void operator()(Tasks& target) const { group.targets[member_id] = std::move(target); }
  void operator()(CurrentAssignment& current) const { group.members.set_current(member_id, std::move(current)); }
  void operator()(Record::TopologyPtr& topology) const {
    group.topology = std::move(topology);
    group.transient.topics = {};
  }
  void operator()(const Record::TargetEpoch& target) const {
    group.target_epoch = target.epoch;
    group.target_timestamp_ms = target.timestamp_ms;
  }
};

// Returns whether the member has had the active task of each partition since the epoch of the commit (KIP-1251).
bool has_owned_since(const Group& group, const CurrentAssignment& current, const CommitCommand& command) {
  for (const CommitCommand::Topic& topic : command.topics) {
    const Subtopology* reader = group.topology == nullptr ? nullptr : group.topology->reader_of(topic.name);
    for (const CommitCommand::Partition& partition : topic.partitions) {
      if (reader == nullptr) return false;
      const TaskInRole task{Role::active, {std::string(reader->subtopology_id), partition.index}};
      const Tasks& tasks = current.assigned.contains(task) ? current.assigned : current.revoking;
      const auto found = tasks.find(task);
      if (found == tasks.end() || command.generation_id < found->second) return false;
    }
  }
  return true;
}

}  // namespace

bool is_protocol_enabled(const BrokerConfig& config, const MetadataImage& image) {
  const auto protocols = split_list(to_lower(config.value("group.coordinator.rebalance.protocols").value_or("")));
  return image.features.level_of(kStreamsVersionFeature) >= 1 && std::ranges::count(protocols, "streams") > 0;
}

StreamsGroups::StreamsGroups(GroupMachine& machine, const GroupCluster& cluster)
    : machine_(machine),
      cluster_(cluster),
      keeps_descriptions_(keeps_topology_descriptions(*cluster.broker_config())) {}

ApiError StreamsGroups::not_found(std::string_view group_id) const {
  const std::string_view what = machine_.type_of(group_id) ? "is not a streams group" : "not found";
  return {ErrorCode::GROUP_ID_NOT_FOUND, fmt::format("Group {} {}.", group_id, what)};
}

std::shared_ptr<HeartbeatReply> StreamsGroups::heartbeat(const HeartbeatCommand& command, Moment now,
                                                         Effects& effects) {
  auto reply = std::make_shared<HeartbeatReply>();
  const MaybeRefusal refusal = run_heartbeat(command, now, effects, *reply);
  if (!refusal) return reply;
  effects.records.clear();
  effects.event_count = 0;
  reply->response = {};
  reply->response.error_code = refusal->code;
  reply->response.error_message = reply->keep(refusal->message.value_or(""));
  return reply;
}

MaybeRefusal StreamsGroups::run_heartbeat(const HeartbeatCommand& command, Moment now, Effects& effects,
                                          HeartbeatReply& reply) {
  const std::string_view id = command.request.group_id;
  const std::int32_t epoch = command.request.member_epoch;
  const auto found = groups_.find(id);
  const bool is_new = found == groups_.end();
  if (is_new) {
    const ClassicGroup* classic = machine_.groups().find(id);
    const bool is_free = classic == nullptr ? !machine_.type_of(id) : classic->is(ClassicState::empty);
    if (epoch > kJoinEpoch && !machine_.type_of(id)) {
      return ApiError{ErrorCode::GROUP_ID_NOT_FOUND, fmt::format("Streams group {} not found.", id)};
    }
    if (epoch != kJoinEpoch || !is_free) return not_found(id);
    if (classic != nullptr) effects.records.push_back(group_metadata_tombstone(id));  // Its offsets stay.
  }
  if (epoch == kJoinEpoch && !effects.reserve(timers_.growth_by_session(id, command.request.member_id)))
    return ApiError(ErrorCode::POLICY_VIOLATION);
  Group new_group;
  Group& group = is_new ? new_group : found->second;
  if (auto refusal = decide_heartbeat({id, group, cluster_, timers_, now, effects}, command, reply)) return refusal;
  if (is_new) reply.response.endpoint_information_epoch = 0;  // That of the group that the records create.
  reply.response.topology_description_required = needs_description(group, command, now);
  return std::nullopt;
}

bool StreamsGroups::needs_description(const Group& group, const HeartbeatCommand& command, Moment now) {
  const auto& request = command.request;
  if (!keeps_descriptions_ || command.version < kFirstHeartbeatWithDescriptions || request.member_epoch < 0)
    return false;
  const std::int32_t epoch = group.transient.topics.configured->topology->epoch();
  const std::int32_t of_member =
      request.topology ? request.topology->epoch : group.members.find(request.member_id)->metadata.topology_epoch;
  return of_member >= epoch && group.metadata.failed_description_epoch != epoch &&
         descriptions_.should_request(request.group_id, now.instant);
}

MaybeRefusal StreamsGroups::update_description(const wire::StreamsGroupTopologyDescriptionUpdateRequest& request,
                                               std::size_t request_bytes, Effects& effects) {
  if (!has(request.group_id)) return not_found(request.group_id);
  const Group& group = at(request.group_id);
  if (group.members.find(request.member_id) == nullptr) {
    return ApiError{ErrorCode::UNKNOWN_MEMBER_ID,
                    fmt::format("Member {} is not a member of group {}.", request.member_id, request.group_id)};
  }
  const std::int32_t epoch = group.topology == nullptr ? -1 : group.topology->epoch();
  if (request.topology_epoch != epoch) {
    return ApiError{ErrorCode::INVALID_REQUEST,
                    fmt::format("Topology epoch {} does not match the group's current topology epoch {}.",
                                request.topology_epoch, epoch)};
  }
  GroupMetadata metadata = group.metadata;
  MaybeRefusal refusal;
  if (request_bytes > kDescriptionBytesMax) {
    metadata.failed_description_epoch = epoch;
    refusal = ApiError{ErrorCode::STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED,
                       fmt::format("A topology description may have at most {} bytes.", kDescriptionBytesMax)};
  } else {
    refusal = descriptions_.store(request.group_id, request.topology_description, effects);
    if (!refusal) metadata.stored_description_epoch = epoch;
  }
  if (metadata != group.metadata) RecordWriter(request.group_id, effects).group_metadata(metadata);
  return refusal;
}

void StreamsGroups::creation_failed(std::string_view group_id, std::string errors, Moment now) {
  const auto found = groups_.find(group_id);
  if (found == groups_.end()) return;
  const auto interval = cluster_.config_of(group_id)->duration("streams.heartbeat.interval.ms");
  found->second.transient.creation_errors = std::move(errors);
  found->second.transient.next_creation = now.instant + 2 * interval;
}

std::shared_ptr<DescribeReply> StreamsGroups::describe(std::string_view group_id,
                                                       bool with_topology_description) const {
  auto reply = std::make_shared<DescribeReply>();
  DescribedGroup& described = reply->group;
  described.group_id = reply->keep(group_id);
  if (!has(group_id)) {
    described.error_code = ErrorCode::GROUP_ID_NOT_FOUND;
    described.error_message = reply->keep(not_found(group_id).message.value_or(""));
    return reply;
  }
  describe_group(at(group_id), described, reply->keep);
  if (!with_topology_description) return reply;
  reply->description = descriptions_.find(group_id);
  described.topology_description_status = reply->description == nullptr ? kDescriptionNotStored : kDescriptionAvailable;
  if (reply->description != nullptr) described.topology_description = reply->description->value;
  return reply;
}

void StreamsGroups::list(std::string_view prefix, std::vector<GroupListing>& listings) const {
  for_each_with_prefix(groups_, prefix, [&](const std::string& id, const Group& group) {
    listings.push_back({id, "streams", group.state(), kType});
  });
}

bool StreamsGroups::replay(const ReplayedRecord& replayed, bool /*is_live*/) {
  std::optional<Record> record = parse_record(replayed);
  if (!record) return false;
  if (record->is_tombstone) {
    replay_tombstone(*record);
    return true;
  }
  const auto [group, is_new] = groups_.try_emplace(record->group_id);
  // In a compacted log the offsets of a group can come first, and they create a classic group.
  if (is_new) machine_.groups().erase(record->group_id);
  std::visit(ValueReplay{group->second, record->member_id}, record->value);
  return true;
}

// The tombstone of its metadata removes a member or a group.
void StreamsGroups::replay_tombstone(const Record& record) {
  const auto found = groups_.find(record.group_id);
  if (found == groups_.end()) return;
  Group& group = found->second;
  if (std::holds_alternative<GroupMetadata>(record.value)) {
    groups_.erase(found);
    descriptions_.erase(record.group_id);
    timers_.cancel(initial_delay_timer(record.group_id));
  } else if (std::holds_alternative<Tasks>(record.value)) {
    group.targets.erase(record.member_id);
  } else if (std::holds_alternative<MemberMetadata>(record.value)) {
    group.members.erase(record.member_id);
    timers_.cancel(revocation_timer(record.group_id, record.member_id));
    group.transient.reported.erase(record.member_id);
    if (group.is_empty()) group.transient.shutdown_requester.reset();
  } else if (std::holds_alternative<Record::TargetEpoch>(record.value)) {
    group.target_epoch = kFirstGroupEpoch;
    group.target_timestamp_ms = 0;
  } else if (std::holds_alternative<Record::TopologyPtr>(record.value)) {
    group.topology.reset();
    group.transient.topics = {};
  } else if (group.members.find(record.member_id) != nullptr) {
    group.members.set_current(record.member_id, {});
  }
}

void StreamsGroups::loaded(Moment now, Effects& /*effects*/) {
  for (const auto& [group_id, group] : groups_) imported(group_id, now);
}

void StreamsGroups::imported(std::string_view group_id, Moment now) {
  const auto session_timeout = cluster_.config_of(group_id)->duration("streams.session.timeout.ms");
  for (const auto& [id, member] : at(group_id).members.all()) {
    timers_.set(session_timer(group_id, id), now.instant + session_timeout);
    if (member.current.state != MemberState::unrevoked_tasks || member.current.epoch == kStaticLeaveEpoch) continue;
    timers_.set(revocation_timer(group_id, id), now.instant + Milliseconds(member.metadata.rebalance_timeout_ms));
  }
}

void StreamsGroups::unloaded(Effects& /*effects*/) {
  groups_.clear();
  timers_ = {};
  descriptions_ = {};
}

void StreamsGroups::tick(Moment now, Effects& effects) {
  constexpr Milliseconds kRetryAfter{500};
  const auto due = timers_.take_due(now.instant);
  if (!due) return;
  effects.expired_group = due->group;
  const auto found = groups_.find(due->group);
  if (found == groups_.end()) return descriptions_.erase(due->group);  // Its first records may have been refused.
  const GroupContext context{due->group, found->second, cluster_, timers_, now, effects};
  if (due->kind == GroupTimers::Kind::join) return end_initial_delay(context);
  const Member* member = context.group.members.find(due->member);
  if (member == nullptr) {
    context.group.transient.reported.erase(due->member);
  } else if (due->kind == GroupTimers::Kind::heartbeat || member->current.state == MemberState::unrevoked_tasks) {
    remove_member(context, due->member);
    timers_.set(*due, now.instant + kRetryAfter);  // In case the records cannot be written.
  }
}

std::size_t StreamsGroups::unlogged_bytes(std::string_view group_id) const {
  const std::size_t bytes = timers_.bytes_of(group_id) + descriptions_.bytes_of(group_id);
  return has(group_id) ? bytes + at(group_id).transient.memory_bytes() : bytes;
}

ErrorCode StreamsGroups::validate_commit(const CommitCommand& command) const {
  const Group& group = at(command.group_id);
  const std::int32_t epoch = command.generation_id;
  if (epoch < 0 && group.is_empty()) return ErrorCode::NONE;  // It comes from a tool.
  const bool names_member = epoch != -1 || !command.member.member_id.empty() || command.member.group_instance_id;
  if (command.is_transactional && !names_member) return ErrorCode::NONE;
  const Member* member = group.members.find(command.member.member_id);
  if (member == nullptr) return ErrorCode::UNKNOWN_MEMBER_ID;
  if (!command.is_transactional && command.version < kFirstCommitWithMemberEpoch) return ErrorCode::UNSUPPORTED_VERSION;
  const CurrentAssignment& current = member->current;
  const bool is_valid = epoch == current.epoch || (epoch < current.epoch && has_owned_since(group, current, command));
  return is_valid ? ErrorCode::NONE : ErrorCode::STALE_MEMBER_EPOCH;
}

ErrorCode StreamsGroups::validate_fetch(const OffsetFetchCommand& command) const {
  if (!command.member_id && command.member_epoch < 0) return ErrorCode::NONE;
  const Member* member = command.member_id ? at(command.group_id).members.find(*command.member_id) : nullptr;
  if (member == nullptr) return ErrorCode::UNKNOWN_MEMBER_ID;
  return member->current.epoch == command.member_epoch ? ErrorCode::NONE : ErrorCode::STALE_MEMBER_EPOCH;
}

bool StreamsGroups::is_subscribed_to(std::string_view group_id, std::string_view topic) const {
  const Group& group = at(group_id);
  return !group.is_empty() && group.topology != nullptr && group.topology->reader_of(topic) != nullptr;
}

void StreamsGroups::add_tombstones(std::string_view group_id, Effects& effects) const {
  RecordWriter writer(group_id, effects);
  for (const auto& [id, member] : at(group_id).members.all()) writer.remove_member(id);
  writer.remove_group();
}

}  // namespace muir::server::streams
