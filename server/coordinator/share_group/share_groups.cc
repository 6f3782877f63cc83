#include "server/coordinator/share_group/share_groups.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/coordinator/group/topics_hash.h"
#include "server/coordinator/machine/with_prefix.h"
#include "server/coordinator/share_group/share_group_record.h"
#include "server/coordinator/share_group/share_group_view.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::chrono::milliseconds kRemovalRetryInterval{500};

GroupTimers::Key session_of(std::string_view group_id, std::string_view member_id) {
  return {GroupTimers::Kind::heartbeat, std::string(group_id), std::string(member_id)};
}

ApiError not_empty() {
  return {ErrorCode::NON_EMPTY_GROUP, std::string(share_error_message(ErrorCode::NON_EMPTY_GROUP))};
}

// A member may have missed the response with its current epoch, so the previous one is valid too.
ApiError validate_epoch(const ShareMemberAssignment& known, std::int32_t epoch) {
  const bool is_greater = epoch > known.epoch;
  if (epoch <= kJoinEpoch || epoch == known.epoch) return {};
  if (!is_greater && epoch == known.previous_epoch) return {};
  const std::string previous =
      is_greater ? "" : fmt::format(", and it does not match the previous member epoch ({})", known.previous_epoch);
  return {ErrorCode::FENCED_MEMBER_EPOCH,
          fmt::format("The share group member has a {} member epoch ({}) than the one known by the group coordinator "
                      "({}){}. The member must abandon all its partitions and rejoin.",
                      is_greater ? "greater" : "smaller", epoch, known.epoch, previous)};
}

// Returns nullopt if the heartbeat changes nothing.
std::optional<ShareMemberMetadata> changed_metadata(const ShareMemberMetadata& old,
                                                    const ShareHeartbeatCommand& command) {
  if ((!command.rack_id || command.rack_id == old.rack_id) && (!command.topics || *command.topics == old.topics) &&
      command.client_id == old.client_id && command.client_host == old.client_host) {
    return std::nullopt;
  }
  return ShareMemberMetadata{command.rack_id ? std::optional<std::string>(*command.rack_id) : old.rack_id,
                             std::string(command.client_id), command.client_host, command.topics.value_or(old.topics)};
}

bool may_assign(const ShareGroup& group, std::int64_t interval_ms, Moment now) {
  // If the clock was set back, or another coordinator's clock is ahead, the group does not wait for it.
  return interval_ms == 0 || group.assignment_timestamp <= now.wall_ms - interval_ms ||
         group.assignment_timestamp > now.wall_ms || group.assignment_timestamp == 0;
}

// Writes the targets that differ from the current ones, and returns that of one member.
SharedPartitions write_targets(ShareGroupWriter& writer, const ShareGroup& group, const ShareGroupView& view,
                               std::string_view member_id) {
  auto targets = view.assign();
  for (const auto& [id, target] : targets) {
    const SharedPartitions* const old = group.find_target(id);
    if (old == nullptr || *old != target) writer.target_member(id, target);
  }
  return std::move(targets.at(member_id));
}

}  // namespace

ShareGroups::ShareGroups(GroupMachine& machine, const GroupCluster& cluster)
    : machine_(machine),
      cluster_(cluster),
      members_max_(static_cast<std::size_t>(cluster.broker_config()->number("group.share.max.size"))),
      new_group_(),
      changes_(std::chrono::milliseconds(cluster.broker_config()->number("group.share.initialize.retry.interval.ms"))) {
}

const ShareGroup* ShareGroups::find(std::string_view group_id) const {
  const auto found = groups_.find(group_id);
  return found != groups_.end() ? &found->second.group : nullptr;
}

// Returns null if a group of another type has the id.
const ShareGroup* ShareGroups::find_or_new(std::string_view group_id) const {
  if (const ShareGroup* const group = find(group_id)) return group;
  return machine_.type_of(group_id) ? nullptr : &new_group_;
}

ApiError ShareGroups::not_found(std::string_view group_id, std::string_view what) const {
  return {ErrorCode::GROUP_ID_NOT_FOUND, machine_.type_of(group_id)
                                             ? fmt::format("Group {} is not a share group.", group_id)
                                             : fmt::format("{} {} not found.", what, group_id)};
}

// --- members

ApiError ShareGroups::validate(const ShareGroup* group, const ShareHeartbeatCommand& command) const {
  const bool leaves = command.member_epoch == kLeaveEpoch;
  if (group == nullptr) return not_found(command.group_id, leaves ? "Group" : "Share group");
  if (const ShareMember* const member = group->find_member(command.member_id))
    return validate_epoch(member->assignment, command.member_epoch);
  if (!leaves && group->members.size() >= members_max_) {
    return {ErrorCode::GROUP_MAX_SIZE_REACHED,
            fmt::format("The share group has reached its maximum capacity of {} members.", members_max_)};
  }
  if (command.member_epoch == kJoinEpoch) return {};
  return {ErrorCode::UNKNOWN_MEMBER_ID,
          fmt::format("Member {} is not a member of group {}.", command.member_id, command.group_id)};
}

ShareHeartbeatResult ShareGroups::heartbeat(const ShareHeartbeatCommand& command, Moment now, Effects& effects) {
  const bool joins = command.member_epoch == kJoinEpoch;
  const ShareGroup* const group = joins ? find_or_new(command.group_id) : find(command.group_id);
  ShareHeartbeatResult result;
  result.error = validate(group, command);
  if (result.error.failed()) return result;
  if (command.member_epoch == kLeaveEpoch) {
    remove_member(command.group_id, *group, command.member_id, effects);
    result.member_epoch = command.member_epoch;
    return result;
  }
  if (joins && !effects.reserve(sessions_.growth_by_session(command.group_id, command.member_id))) return result;
  const ShareMember new_member;
  const ShareMember* const known = group->find_member(command.member_id);
  const ShareMember& member = known != nullptr ? *known : new_member;
  ShareGroupWriter writer(command.group_id, effects);
  const auto changed = changed_metadata(member.metadata, command);
  if (changed) writer.member_metadata(command.member_id, *changed);

  const MetadataImagePtr image = cluster_.image();
  const auto config = cluster_.config_of(command.group_id);
  const ShareGroupView view(*group, *image, command.member_id, changed ? &*changed : &member.metadata);
  const bool has_new_topics = changed && changed->topics != member.metadata.topics;
  auto [group_epoch, uninitialized] = refresh(command.group_id, *group, view, has_new_topics, effects);
  if (group_epoch == group->epoch && changes_.has_overdue_change(command.group_id, uninitialized, now.instant))
    writer.group_metadata(++group_epoch, group->metadata_hash);

  std::int32_t epoch = group->assignment_epoch;
  std::optional<SharedPartitions> target;
  if (epoch < group_epoch && may_assign(*group, config->number("share.assignment.interval.ms"), now)) {
    epoch = group_epoch;
    target = write_targets(writer, *group, view, command.member_id);
    writer.target_metadata(epoch, now.wall_ms);
  } else if (epoch != member.assignment.epoch || group_epoch != group->epoch) {
    const SharedPartitions* const stored = group->find_target(command.member_id);
    target = stored != nullptr ? *stored : SharedPartitions();
  }
  if (target) {
    const ShareMemberAssignment& old = member.assignment;
    ShareMemberAssignment next{epoch, epoch != old.epoch ? old.epoch : old.previous_epoch,
                               view.only_subscribed(std::move(*target))};
    if (next != old) writer.current_assignment(command.member_id, next);
    if (next.partitions != old.partitions) result.assignment = std::move(next.partitions);
  }
  // A member that joins, or has missed a response, sends all its fields.
  if (!result.assignment && command.topics) result.assignment = member.assignment.partitions;
  result.member_epoch = epoch;
  result.heartbeat_interval_ms = static_cast<std::int32_t>(config->number("share.heartbeat.interval.ms"));
  result.initializations =
      changes_.initialize_missing({command.group_id, *group, *image, now.instant, effects}, uninitialized, group_epoch);
  sessions_.set(session_of(command.group_id, command.member_id),
                now.instant + config->duration("share.session.timeout.ms"));
  return result;
}

// Raises the group's epoch if its subscriptions, its topics or its initialized partitions have changed.
ShareGroups::Refresh ShareGroups::refresh(std::string_view group_id, const ShareGroup& group,
                                          const ShareGroupView& view, bool has_new_topics, Effects& effects) {
  const MetadataImagePtr image = cluster_.image();
  const auto found = groups_.find(group_id);
  const bool was_settled = !has_new_topics && found != groups_.end() && found->second.settled_at.has_value();
  if (was_settled && found->second.settled_at == image->last_offset) return {group.epoch, {}};
  const std::int64_t hash = hash_of_topics(*image, view.subscribed_topics());
  Refresh result{group.epoch, {}};
  if (!was_settled || hash != group.metadata_hash) {
    const bool is_assigned = group.assignment_epoch >= group.epoch;
    if (has_new_topics || hash != group.metadata_hash || (is_assigned && !view.is_target_complete())) {
      ShareGroupWriter(group_id, effects).group_metadata(++result.group_epoch, hash);
      effects.count(CoordinatorEvent::share_rebalances);
    }
    result.uninitialized = view.uninitialized_partitions();
  }
  if (found != groups_.end()) {
    const bool is_settled = result.group_epoch == group.epoch && result.uninitialized.empty();
    found->second.settled_at = is_settled ? std::optional(image->last_offset) : std::nullopt;
  }
  return result;
}

void ShareGroups::remove_member(std::string_view group_id, const ShareGroup& group, std::string_view member_id,
                                Effects& effects) const {
  const MetadataImagePtr image = cluster_.image();
  const ShareGroupView view(group, *image, member_id, nullptr);
  ShareGroupWriter writer(group_id, effects);
  writer.remove_member(member_id);
  writer.group_metadata(group.epoch + 1, hash_of_topics(*image, view.subscribed_topics()));
  if (group.members.size() == 1) writer.target_metadata(group.epoch + 1, 0);
}

void ShareGroups::tick(Moment now, Effects& effects) {
  const auto due = sessions_.take_due(now.instant);
  if (due) effects.expired_group = due->group;
  const ShareGroup* const group = due ? find(due->group) : nullptr;
  if (group == nullptr || group->find_member(due->member) == nullptr) return;
  remove_member(due->group, *group, due->member, effects);
  sessions_.set(*due, now.instant + kRemovalRetryInterval);  // The replay of the tombstone cancels it.
}

// --- the state of share partitions

ShareStateChange ShareGroups::alter_offsets(std::string_view group_id, const ShareStartOffsets& offsets, Moment now,
                                            Effects& effects) {
  const ShareGroup* const group = find_or_new(group_id);
  if (group == nullptr) return {not_found(group_id, "Group"), {}};
  if (!group->members.empty()) return {ApiError(ErrorCode::NON_EMPTY_GROUP), {}};
  const MetadataImagePtr image = cluster_.image();
  return {{}, changes_.initialize({group_id, *group, *image, now.instant, effects}, offsets, group->epoch)};
}

ShareStateChange ShareGroups::delete_offsets(std::string_view group_id, const std::set<Uuid>* topics, Moment now,
                                             Effects& effects) {
  const ShareGroup* const group = find(group_id);
  if (group == nullptr) return {not_found(group_id, "Group"), {}};
  if (!group->members.empty()) return {not_empty(), {}};
  std::set<Uuid> chosen;
  for (const auto& [id, topic] : group->state_topics) {
    const bool has_offsets = topic.is_deleting || !topic.initialized.empty();
    if (topics == nullptr || (has_offsets && topics->contains(id))) chosen.insert(id);
  }
  const MetadataImagePtr image = cluster_.image();
  return {{}, changes_.remove({group_id, *group, *image, now.instant, effects}, chosen), group->has_state_record};
}

void ShareGroups::end_change(std::string_view group_id, const std::vector<ShareStateCommand>& commands,
                             Effects& effects) {
  if (const ShareGroup* const group = find(group_id)) changes_.end(group_id, *group, commands, effects);
}

void ShareGroups::forget_topics(std::string_view group_id, const std::set<Uuid>& topics, Effects& effects) const {
  const ShareGroup* const group = find(group_id);
  if (group == nullptr) return;
  StateTopics kept = group->state_topics;
  if (std::erase_if(kept, [&topics](const auto& topic) { return topics.contains(topic.first); }) > 0)
    ShareGroupWriter(group_id, effects).state_partitions(kept);
}

std::vector<std::string> ShareGroups::groups_with_state_of(const std::set<Uuid>& topics) const {
  std::vector<std::string> ids;
  const auto is_named = [&topics](const auto& topic) { return topics.contains(topic.first); };
  for (const auto& [id, entry] : groups_) {
    if (std::ranges::any_of(entry.group.state_topics, is_named)) ids.push_back(id);
  }
  return ids;
}

// --- all groups

ShareGroupDescription ShareGroups::describe(std::string_view group_id) const {
  const ShareGroup* const group = find(group_id);
  if (group == nullptr) return {not_found(group_id, "Group"), {}};
  ShareGroupDescription description;
  description.group.epoch = group->epoch;
  description.group.assignment_epoch = group->assignment_epoch;
  description.group.members = group->members;
  return description;
}

void ShareGroups::list(std::string_view prefix, std::vector<GroupListing>& listings) const {
  for_each_with_prefix(groups_, prefix, [&](const std::string& id, const Entry& entry) {
    listings.push_back({id, "share", entry.group.state(), kType});
  });
}

void ShareGroups::add_tombstones(std::string_view group_id, Effects& effects) const {
  ShareGroupWriter writer(group_id, effects);
  for (const auto& [id, member] : find(group_id)->members) writer.remove_member(id);
  writer.remove_empty_group();
}

bool ShareGroups::reads(std::int16_t record_type) const {
  const auto type = static_cast<ShareRecordType>(record_type);
  return type >= ShareRecordType::member_metadata && type <= ShareRecordType::state_partitions;
}

bool ShareGroups::replay(const ReplayedRecord& record, bool /*is_live*/) {
  const auto parsed = parse_share_group_record(record);
  if (!parsed) return false;
  auto found = groups_.find(parsed->group_id);
  if (found == groups_.end()) {
    if (parsed->is_tombstone) return true;
    const ClassicGroup* const classic = machine_.groups().find(parsed->group_id);
    if (classic != nullptr && classic->is(ClassicState::empty)) machine_.groups().erase(parsed->group_id);
    found = groups_.try_emplace(parsed->group_id).first;
  }
  parsed->apply(found->second.group);
  if (parsed->type != ShareRecordType::current_assignment) found->second.settled_at.reset();
  if (parsed->is_tombstone && parsed->type == ShareRecordType::member_metadata)
    sessions_.cancel(session_of(parsed->group_id, parsed->member_id));
  if (parsed->is_tombstone && parsed->type == ShareRecordType::group_metadata) {
    groups_.erase(found);
    changes_.forget(parsed->group_id);
  }
  return true;
}

void ShareGroups::loaded(Moment now, Effects& /*effects*/) {
  for (const auto& [group_id, entry] : groups_) {
    imported(group_id, now);
    changes_.loaded(group_id, entry.group, now.instant);
  }
}

void ShareGroups::imported(std::string_view group_id, Moment now) {
  const Instant deadline = now.instant + cluster_.config_of(group_id)->duration("share.session.timeout.ms");
  for (const auto& [id, member] : find(group_id)->members) sessions_.set(session_of(group_id, id), deadline);
}

void ShareGroups::unloaded(Effects& /*effects*/) {
  groups_.clear();
  sessions_ = GroupTimers();
}

}  // namespace muir::server
