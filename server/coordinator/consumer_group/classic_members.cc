#include "server/coordinator/consumer_group/classic_members.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "server/coordinator/consumer_group/admission.h"
#include "server/coordinator/consumer_group/member_update.h"
#include "server/coordinator/consumer_group/migration.h"

namespace muir::server::consumer {

using wire::ErrorCode;

namespace {

ErrorCode error_of(const std::optional<ApiError>& refusal) { return refusal ? refusal->code : ErrorCode::NONE; }

// Sends `result` when everything that it depends on is committed.
template <class Result>
void reply_after_commit(ConsumerGroups& groups, std::function<void(Result)> reply, Result result, Effects& effects) {
  auto send = [reply = std::move(reply), result = std::move(result)](ErrorCode error) {
    reply(error == ErrorCode::NONE ? result : Result{.error = error});
  };
  groups.reply_after_commit(std::move(send), effects);
}

// One JoinGroup for a consumer group that has members.
class Join {
 public:
  Join(ConsumerGroups& groups, const ConsumerGroup& group, const JoinCommand& command, Moment now, Effects& effects)
      : groups_(groups),
        context_(groups.begin(now)),
        group_(group),
        command_(command),
        effects_(effects),
        member_id_(command.member_id.empty() ? groups.new_member_id() : command.member_id),
        of_instance_(group.find_static(command.group_instance_id)) {}

  JoinResult run() {
    if (const ErrorCode error = check(); error != ErrorCode::NONE) return {.error = error};
    if (command_.member_id.empty() && !command_.group_instance_id && command_.requires_known_member_id) {
      return {.error = ErrorCode::MEMBER_ID_REQUIRED, .member_id = member_id_};
    }
    auto subscription = parse_subscription(*command_.protocols.front().metadata, *context_.image);
    if (!subscription) return {.error = ErrorCode::INCONSISTENT_GROUP_PROTOCOL};
    // A downgrade is admitted at any limit, so the metadata that comes with it is checked here.
    const std::size_t metadata_bytes =
        replaces_last_new_member() ? bytes_of_protocols(kProtocolType, command_.protocols) : 0;
    if (!effects_.reserve(groups_.timers().growth_by_session(group_.id(), member_id_) + metadata_bytes))
      return {.error = ErrorCode::POLICY_VIOLATION};
    return {.generation_id = update(*subscription),
            .protocol_type = std::string(kProtocolType),
            .protocol_name = command_.protocols.front().name,
            .member_id = member_id_};
  }

 private:
  ErrorCode check() const {
    const ConsumerSettings& settings = context_.settings;
    if (!settings.allows_upgrade && !settings.allows_downgrade) return ErrorCode::INCONSISTENT_GROUP_PROTOCOL;
    const MemberIdentity member{member_id_, command_.group_instance_id};
    if (const auto refusal = check_size(settings, group_, member)) return refusal->code;
    const auto is_common = [this](const MemberProtocol& protocol) {
      return group_.is_offered_by_all_classic_members(protocol.name);
    };
    if (command_.protocol_type != kProtocolType || std::ranges::none_of(command_.protocols, is_common)) {
      return ErrorCode::INCONSISTENT_GROUP_PROTOCOL;
    }
    const bool is_known_static_member = command_.group_instance_id && !command_.member_id.empty();
    return is_known_static_member ? error_of(check_member(group_, member)) : ErrorCode::NONE;
  }

  // Returns the member's epoch.
  std::int32_t update(const ClassicSubscription& subscription) {
    const ConsumerGroup::Entry* before = of_instance_ != nullptr ? of_instance_ : group_.find(member_id_);
    MemberUpdate member(context_, group_, member_id_, before, effects_.records);
    if (of_instance_ != nullptr && command_.member_id.empty()) member.take_over();
    member.set_metadata(changed(member.metadata(), subscription));
    if (member.update_group_epoch()) effects_.count(CoordinatorEvent::consumer_rebalances);
    const bool needs_rebalance = member.needs_targets();
    if (!needs_rebalance) member.reconcile(subscription.owned);
    if (replaces_last_new_member() &&
        groups_.try_downgrade(context_, group_, members_with(group_, before, member.view()),
                              needs_rebalance || has_waiting_member(), effects_)) {
      return member.current().epoch;
    }
    if (needs_rebalance) {
      member.update_targets(groups_.cluster().config_of(group_.id())->duration("consumer.assignment.interval.ms"));
      member.reconcile(subscription.owned);
    }
    split_if_large(effects_);
    groups_.timers().cancel({ConsumerGroups::kRebalanceTimer, group_.id(), member_id_});
    groups_.set_timer(ConsumerGroups::kSessionTimer, group_, member_id_, command_.session_timeout);
    groups_.set_timer(ConsumerGroups::kSyncTimer, group_, member_id_, command_.rebalance_timeout);
    return member.current().epoch;
  }

  // Returns whether the instance was the only one that used the consumer protocol.
  bool replaces_last_new_member() const {
    return of_instance_ != nullptr && !of_instance_->second.metadata.classic &&
           group_.classic_members() + 1 == group_.members().size();
  }

  // A classic group assumes that each member of its generation has its target, and would never send it the rest.
  bool has_waiting_member() const {
    return std::ranges::any_of(group_.members(), [this](const ConsumerGroup::Entry& member) {
      return &member != of_instance_ && member.second.current.state == MemberState::unreleased;
    });
  }

  MemberMetadata changed(MemberMetadata metadata, const ClassicSubscription& subscription) const {
    if (command_.group_instance_id) metadata.instance_id = command_.group_instance_id;
    if (subscription.rack_id) metadata.rack_id = subscription.rack_id;
    if (command_.rebalance_timeout.count() != -1) metadata.rebalance_timeout = command_.rebalance_timeout;
    metadata.topics = subscription.topics;
    metadata.regex.clear();
    metadata.client_id = command_.client_id;
    metadata.client_host = command_.client_host;
    metadata.classic = ClassicMetadata{command_.session_timeout, command_.protocols};
    return metadata;
  }

  ConsumerGroups& groups_;
  const Context context_;
  const ConsumerGroup& group_;
  const JoinCommand& command_;
  Effects& effects_;
  const std::string member_id_;
  const ConsumerGroup::Entry* const of_instance_;  // The present member of the instance, or null.
};

void join_consumer_group(ConsumerGroups& groups, const JoinCommand& command, JoinReply reply, Moment now,
                         Effects& effects) {
  JoinResult result = Join(groups, *groups.find(command.group_id), command, now, effects).run();
  if (result.error != ErrorCode::NONE) return effects.answer(std::move(reply), std::move(result));
  reply_after_commit(groups, std::move(reply), std::move(result), effects);
}

ErrorCode check_generation(const ConsumerGroup& group, MemberIdentity identity, std::int32_t generation) {
  if (const auto refusal = check_member(group, identity)) return refusal->code;
  const Member& member = group.find(identity.member_id)->second;
  if (!member.metadata.classic) return ErrorCode::UNKNOWN_MEMBER_ID;
  return generation == member.current.epoch ? ErrorCode::NONE : ErrorCode::ILLEGAL_GENERATION;
}

// Returns the error that makes a member join again, which it has to do within its rebalance time-out.
ErrorCode request_rejoin(ConsumerGroups& groups, const ConsumerGroup& group, const ConsumerGroup::Entry& member) {
  if (!groups.timers().is_set({ConsumerGroups::kRebalanceTimer, group.id(), member.first})) {
    groups.set_timer(ConsumerGroups::kRebalanceTimer, group, member.first, member.second.metadata.rebalance_timeout);
  }
  return ErrorCode::REBALANCE_IN_PROGRESS;
}

ErrorCode check_sync(ConsumerGroups& groups, const ConsumerGroup& group, const SyncCommand& command) {
  const ErrorCode error =
      check_generation(group, {command.member_id, command.group_instance_id}, command.generation_id);
  if (error != ErrorCode::NONE) return error;
  const ConsumerGroup::Entry& member = *group.find(command.member_id);
  const auto& [metadata, current, target] = member.second;
  if ((command.protocol_type && *command.protocol_type != kProtocolType) ||
      (command.protocol_name && *command.protocol_name != metadata.classic->protocols.front().name)) {
    return ErrorCode::INCONSISTENT_GROUP_PROTOCOL;
  }
  // A member that has to revoke partitions learns which ones from this response.
  const bool is_behind = current.epoch < group.target_epoch.epoch && current.state != MemberState::unrevoked;
  return is_behind ? request_rejoin(groups, group, member) : ErrorCode::NONE;
}

bool waits_for_other_members(const ConsumerGroup& group, const Member& member) {
  const auto is_unreleased = [&](const PartitionKey& partition) {
    return !member.current.assigned.contains(partition) && group.is_owned(partition);
  };
  return member.target && std::ranges::any_of(*member.target, is_unreleased);
}

}  // namespace

void join_group(GroupMachine& machine, JoinCommand command, JoinReply reply, Moment now, Effects& effects) {
  const std::string group_id = command.group_id;
  const GroupKind* kind = machine.kind_of(group_id);
  if (kind == nullptr) return machine.groups().join(std::move(command), std::move(reply), now, effects);
  const GroupType type = *machine.type_of(group_id);
  if (type == GroupType::consumer && !kind->is_empty(group_id)) {
    return join_consumer_group(machine.kind<ConsumerGroups>(), command, std::move(reply), now, effects);
  }
  if (type == GroupType::share || !kind->is_empty(group_id)) {
    return effects.answer(std::move(reply), JoinResult{.error = ErrorCode::INCONSISTENT_GROUP_PROTOCOL});
  }
  // Only a member without an id creates a classic group.
  if (command.member_id.empty()) kind->add_tombstones(group_id, effects);
  std::vector<CoordinatorRecord> tombstones = std::exchange(effects.records, {});
  machine.groups().join(std::move(command), std::move(reply), now, effects);
  effects.records.insert(effects.records.begin(), std::make_move_iterator(tombstones.begin()),
                         std::make_move_iterator(tombstones.end()));
}

void sync_group(ConsumerGroups& groups, const ConsumerGroup& group, const SyncCommand& command, SyncReply reply,
                Moment now, Effects& effects) {
  const Context context = groups.begin(now);
  const ErrorCode error = check_sync(groups, group, command);
  if (error != ErrorCode::NONE) return effects.answer(std::move(reply), SyncResult{.error = error});
  const Member& member = group.find(command.member_id)->second;
  const ClassicMetadata& classic = *member.metadata.classic;
  groups.timers().cancel({ConsumerGroups::kSyncTimer, group.id(), command.member_id});
  groups.set_timer(ConsumerGroups::kSessionTimer, group, command.member_id, classic.session_timeout);
  SyncResult result{.protocol_type = command.protocol_type,
                    .protocol_name = command.protocol_name,
                    .assignment = encode_assignment(partitions_of(member.current.assigned),
                                                    *classic.protocols.front().metadata, *context.image)};
  reply_after_commit(groups, std::move(reply), std::move(result), effects);
}

ErrorCode classic_heartbeat(ConsumerGroups& groups, const ConsumerGroup& group, MemberIdentity member,
                            std::int32_t generation, Moment now) {
  if (const ErrorCode error = check_generation(group, member, generation); error != ErrorCode::NONE) return error;
  groups.begin(now);
  const ConsumerGroup::Entry& entry = *group.find(member.member_id);
  const auto& [metadata, current, target] = entry.second;
  groups.set_timer(ConsumerGroups::kSessionTimer, group, member.member_id, metadata.classic->session_timeout);
  const bool can_proceed = current.epoch < group.target_epoch.epoch || current.state == MemberState::unrevoked ||
                           (current.state == MemberState::unreleased && !waits_for_other_members(group, entry.second));
  return can_proceed ? request_rejoin(groups, group, entry) : ErrorCode::NONE;
}

std::vector<ErrorCode> leave_group(ConsumerGroups& groups, const ConsumerGroup& group,
                                   const std::vector<MemberIdentity>& members, Moment now, Effects& effects) {
  std::vector<ErrorCode> codes;
  std::set<std::string_view> seen;
  std::vector<const ConsumerGroup::Entry*> leaving;
  for (MemberIdentity member : members) {
    // An administrator removes a static member by its instance (KIP-345).
    const ConsumerGroup::Entry* of_instance = group.find_static(member.group_instance_id);
    if (of_instance != nullptr && member.member_id.empty()) member.member_id = of_instance->first;
    codes.push_back(error_of(check_member(group, member)));
    if (codes.back() == ErrorCode::NONE && seen.insert(member.member_id).second) {
      leaving.push_back(group.find(member.member_id));
    }
  }
  groups.remove(groups.begin(now), group, leaving, effects);
  return codes;
}

}  // namespace muir::server::consumer
