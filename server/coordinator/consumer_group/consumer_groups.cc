#include "server/coordinator/consumer_group/consumer_groups.h"

#include <algorithm>

#include "server/coordinator/consumer_group/consumer_record.h"
#include "server/coordinator/consumer_group/member_update.h"
#include "server/coordinator/consumer_group/migration.h"
#include "server/coordinator/machine/with_prefix.h"
#include "wire/codec/java_string.h"

namespace muir::server::consumer {

using wire::ErrorCode;

namespace {

constexpr std::int16_t kFirstCommitWithMemberEpoch = 9;

// The pause before a member is removed again, if the records were not written.
constexpr Milliseconds kRetryBackoff{500};

// The shortest time between two resolutions of one regular expression.  It is a constant in Kafka too.
constexpr Milliseconds kRegexRefreshIntervalMin{10'000};

// A downgrade is one batch, which has to stay below the default of max.message.bytes.
constexpr std::size_t kDowngradeBytesMax = 1'000'000;

ErrorCode stale_epoch_error(const Member& member) {
  return member.metadata.classic ? ErrorCode::ILLEGAL_GENERATION : ErrorCode::STALE_MEMBER_EPOCH;
}

bool has_owned_since(const CurrentAssignment& current, const PartitionKey& partition, std::int32_t epoch) {
  for (const PartitionEpochs* partitions : {&current.assigned, &current.revoking}) {
    if (const auto found = partitions->find(partition); found != partitions->end()) return found->second <= epoch;
  }
  return false;
}

// Returns whether the member has owned all partitions of the commit since the epoch of the commit (KIP-1251).
// Partitions whose metadata is too large do not count, because they get an error of their own.
bool has_owned_all(const CurrentAssignment& current, const CommitCommand& command, std::size_t metadata_max) {
  for (const CommitCommand::Topic& topic : command.topics) {
    for (const CommitCommand::Partition& partition : topic.partitions) {
      if (wire::java_length(partition.metadata) > metadata_max) continue;
      if (!has_owned_since(current, {topic.id, PartitionId{partition.index}}, command.generation_id)) return false;
    }
  }
  return true;
}

// Returns the members that remain, if there are some and they all use the classic protocol.  Else returns none.
std::vector<MemberView> only_classic_without(const ConsumerGroup& group,
                                             const std::vector<const ConsumerGroup::Entry*>& leaving) {
  const auto is_new_protocol = [](const ConsumerGroup::Entry* member) { return !member->second.metadata.classic; };
  const auto leaving_new = static_cast<std::size_t>(std::ranges::count_if(leaving, is_new_protocol));
  if (group.classic_members() + leaving_new != group.members().size()) return {};
  const std::set<const ConsumerGroup::Entry*> is_leaving(leaving.begin(), leaving.end());
  std::vector<MemberView> remaining;
  for (const ConsumerGroup::Entry& member : group.members()) {
    if (!is_leaving.contains(&member)) remaining.push_back(MemberView::of(member));
  }
  return remaining;
}

}  // namespace

ConsumerGroups::ConsumerGroups(GroupMachine& machine, const GroupCluster& cluster, ClassicGroups::NewId new_id)
    : machine_(machine),
      cluster_(cluster),
      new_id_(std::move(new_id)),
      settings_(ConsumerSettings::from(*cluster.broker_config())) {}

const ConsumerGroup* ConsumerGroups::find(std::string_view group_id) const {
  const auto found = groups_.find(group_id);
  return found == groups_.end() ? nullptr : &found->second;
}

// --- for commands

Context ConsumerGroups::begin(Moment now) {
  now_ = now;
  MetadataImagePtr image = cluster_.image();
  if (image->last_offset != image_offset_) {
    image_offset_ = image->last_offset;
    if (image->topics != topics_) ++topics_version_;
    if (image->topics.ids_by_name() != topics_.ids_by_name()) names_changed_at_ = image_offset_;
    topics_ = image->topics;
  }
  return {settings_, std::move(image), topics_version_, now};
}

void ConsumerGroups::set_timer(GroupTimers::Kind kind, const ConsumerGroup& group, std::string_view member_id,
                               Milliseconds timeout) {
  timers_.set({kind, group.id(), std::string(member_id)}, now_.instant + timeout);
}

void ConsumerGroups::remove(const Context& context, const ConsumerGroup& group,
                            const std::vector<const ConsumerGroup::Entry*>& members, Effects& effects) {
  if (members.empty()) return;
  if (settings_.allows_downgrade) {
    const std::vector<MemberView> remaining = only_classic_without(group, members);
    if (!remaining.empty() && try_downgrade(context, group, remaining, true, effects)) return;
  }
  remove_members(context, group, members, effects.records);
  split_if_large(effects);
}

bool ConsumerGroups::try_downgrade(const Context& context, const ConsumerGroup& group,
                                   const std::vector<MemberView>& members, bool needs_rebalance, Effects& effects) {
  const auto size_max = static_cast<std::size_t>(machine_.settings().group_max_size);
  if (!settings_.allows_downgrade || members.size() > size_max) return false;
  std::vector<CoordinatorRecord> records;
  RecordWriter(group.id(), records).write_group_tombstones(group);
  ClassicGroup classic = downgrade(context, group, members, needs_rebalance);
  records.push_back(classic.to_record(classic.assignments()));
  if (batch_bytes_of(records) > kDowngradeBytesMax) return false;
  effects.records = std::move(records);
  effects.only_converts = true;
  effects.if_accepted.emplace_back([this, next = Downgrade{std::move(classic), needs_rebalance}](Effects&) mutable {
    downgrade_ = std::move(next);
  });
  return true;
}

void ConsumerGroups::reply_after_commit(std::function<void(ErrorCode)> reply, Effects& effects) {
  const std::uint64_t id = next_reply_++;
  replies_.emplace(id, std::move(reply));
  effects.stored = [this, id](std::optional<ErrorCode> failure, Moment, Effects& then) {
    auto waiting = replies_.extract(id);
    if (!waiting.empty()) then.answer(std::move(waiting.mapped()), failure.value_or(ErrorCode::NONE));
  };
}

bool ConsumerGroups::begin_resolving(const ConsumerGroup& group, const std::string& regex) {
  if (const ResolvedRegex* resolved = group.find_resolved(regex)) {
    // Only the long interval notices changed ACLs.
    const bool has_old_names = resolved->version < names_changed_at_.value;
    const Milliseconds interval = has_old_names ? kRegexRefreshIntervalMin : settings_.regex_refresh_interval;
    const bool is_in_future = resolved->timestamp_ms > now_.wall_ms;  // By a clock that was wrong.
    if (!is_in_future && resolved->timestamp_ms >= now_.wall_ms - interval.count()) return false;
  }
  return resolving_.emplace(group.id(), regex).second;
}

void ConsumerGroups::end_resolving(std::string_view group_id, const std::string& regex) {
  resolving_.erase({std::string(group_id), regex});
}

// --- records

bool ConsumerGroups::reads(std::int16_t record_type) const { return is_record_type(record_type); }

bool ConsumerGroups::replay(const ReplayedRecord& record, bool is_live) {
  auto parsed = parse_record(record.key, record.value);
  if (!parsed) return false;
  if (parsed->value) {
    replay_value(*parsed, is_live);
  } else {
    replay_tombstone(*parsed);
  }
  return true;
}

void ConsumerGroups::replay_value(ConsumerRecord& record, bool is_live) {
  const auto [entry, is_new] = groups_.try_emplace(std::string(record.group_id), record.group_id);
  // After compaction, the committed offsets of a group can precede its records.  They have created a classic group.
  if (is_new) machine_.groups().erase(entry->first);
  ConsumerGroup& group = entry->second;
  ConsumerRecord::Value& value = *record.value;
  switch (record.type) {
    case RecordType::group_epoch:
      group.group_epoch = std::get<GroupEpoch>(value);
      return;
    case RecordType::partition_metadata:
      group.has_partition_metadata = true;
      return;
    case RecordType::member_metadata:
      return group.set_metadata(record.name, std::get<MemberMetadata>(std::move(value)));
    case RecordType::target_epoch:
      group.target_epoch = std::get<TargetEpoch>(value);
      return;
    case RecordType::member_target:
      return group.set_target(record.name, std::get<Partitions>(std::move(value)));
    case RecordType::current_assignment:
      group.set_current(record.name, std::get<CurrentAssignment>(std::move(value)));
      if (is_live) update_rebalance_timer(group, *group.find(record.name));
      return;
    case RecordType::resolved_regex:
      return group.set_resolved(record.name, std::get<ResolvedRegex>(std::move(value)));
  }
}

void ConsumerGroups::replay_tombstone(const ConsumerRecord& record) {
  const auto entry = groups_.find(record.group_id);
  if (entry == groups_.end()) return;
  ConsumerGroup& group = entry->second;
  const bool is_member = group.find(record.name) != nullptr;
  switch (record.type) {
    case RecordType::group_epoch:
      groups_.erase(entry);
      if (downgrade_) machine_.groups().adopt(std::move(downgrade_->group), downgrade_->needs_rebalance, now_);
      return downgrade_.reset();
    case RecordType::partition_metadata:
      group.has_partition_metadata = false;
      return;
    case RecordType::member_metadata:
      for (const auto kind : {kSessionTimer, kRebalanceTimer, kSyncTimer}) {
        timers_.cancel({kind, group.id(), std::string(record.name)});
      }
      return group.remove(record.name);
    case RecordType::target_epoch:
      group.target_epoch = {-1, 0};
      return;
    case RecordType::member_target:
      if (is_member) group.set_target(record.name, std::nullopt);
      return;
    case RecordType::current_assignment:
      if (is_member) group.set_current(record.name, {.epoch = kLeaveEpoch});
      return;
    case RecordType::resolved_regex:
      return group.set_resolved(record.name, std::nullopt);
  }
}

void ConsumerGroups::add_tombstones(std::string_view group_id, Effects& effects) const {
  RecordWriter(group_id, effects.records).write_group_tombstones(*find(group_id));
}

// --- time

void ConsumerGroups::update_rebalance_timer(const ConsumerGroup& group, const ConsumerGroup::Entry& member) {
  const auto& [metadata, current, target] = member.second;
  if (metadata.classic) return;  // Its time begins when it is told to join again.
  if (current.state == MemberState::unrevoked && current.epoch != kStaticLeaveEpoch) {
    set_timer(kRebalanceTimer, group, member.first, metadata.rebalance_timeout);
  } else {
    timers_.cancel({kRebalanceTimer, group.id(), member.first});
  }
}

void ConsumerGroups::loaded(Moment now, Effects&) {
  now_ = now;
  for (const auto& [id, group] : groups_) imported(id, now);
}

void ConsumerGroups::imported(std::string_view group_id, Moment now) {
  now_ = now;
  const ConsumerGroup& group = *find(group_id);
  const Milliseconds session_timeout = cluster_.config_of(group_id)->duration("consumer.session.timeout.ms");
  for (const ConsumerGroup::Entry& member : group.members()) {
    set_timer(kSessionTimer, group, member.first, session_timeout);
    update_rebalance_timer(group, member);
  }
}

void ConsumerGroups::unloaded(Effects& effects) {
  for (auto& [id, reply] : replies_) effects.answer(std::move(reply), ErrorCode::NOT_COORDINATOR);
  replies_.clear();
  groups_.clear();
  timers_ = GroupTimers();
}

void ConsumerGroups::tick(Moment now, Effects& effects) {
  const auto due = timers_.take_due(now.instant);
  if (due) effects.expired_group = due->group;
  const ConsumerGroup* group = due ? find(due->group) : nullptr;
  const ConsumerGroup::Entry* member = group != nullptr ? group->find(due->member) : nullptr;
  if (member == nullptr) return;
  const Context context = begin(now);
  set_timer(due->kind, *group, due->member, kRetryBackoff);  // The member's tombstone cancels it.
  remove(context, *group, {member}, effects);
}

// --- offsets and listings

ErrorCode ConsumerGroups::validate_commit(const CommitCommand& command) const {
  const ConsumerGroup& group = *find(command.group_id);
  const std::int32_t epoch = command.generation_id;
  // The commit comes from a tool, or from a consumer that assigns its partitions itself.
  if (epoch < 0 && group.members().empty()) return ErrorCode::NONE;
  // Producers before KIP-447 do not name the member.
  const bool names_no_member = epoch == -1 && command.member.member_id.empty() && !command.member.group_instance_id;
  if (command.is_transactional && names_no_member) return ErrorCode::NONE;
  const ConsumerGroup::Entry* entry = group.find(command.member.member_id);
  if (entry == nullptr) return ErrorCode::UNKNOWN_MEMBER_ID;
  const Member& member = entry->second;
  if (!command.is_transactional && !member.metadata.classic && command.version < kFirstCommitWithMemberEpoch) {
    return ErrorCode::UNSUPPORTED_VERSION;
  }
  if (epoch == member.current.epoch) return ErrorCode::NONE;
  const std::size_t metadata_max = machine_.settings().offset_metadata_max;
  const bool is_valid = epoch < member.current.epoch && has_owned_all(member.current, command, metadata_max);
  return is_valid ? ErrorCode::NONE : stale_epoch_error(member);
}

ErrorCode ConsumerGroups::validate_fetch(const OffsetFetchCommand& command) const {
  if (!command.member_id && command.member_epoch < 0) return ErrorCode::NONE;
  const ConsumerGroup::Entry* member = command.member_id ? find(command.group_id)->find(*command.member_id) : nullptr;
  if (member == nullptr) return ErrorCode::UNKNOWN_MEMBER_ID;
  return command.member_epoch == member->second.current.epoch ? ErrorCode::NONE : stale_epoch_error(member->second);
}

bool ConsumerGroups::is_subscribed_to(std::string_view group_id, std::string_view topic) const {
  return find(group_id)->topics().contains(topic);
}

void ConsumerGroups::list(std::string_view prefix, std::vector<GroupListing>& listings) const {
  for_each_with_prefix(groups_, prefix, [&](const std::string& id, const ConsumerGroup& group) {
    listings.push_back({id, std::string(kProtocolType), group.state(), kType});
  });
}

}  // namespace muir::server::consumer
