#include "server/coordinator/group/group_machine.h"
#include "wire/base/java_integer.h"
#include "wire/codec/java_string.h"

// OffsetCommit, OffsetDelete, DeleteGroups, and the expiry of committed offsets.
namespace muir::server {

using wire::ErrorCode;

namespace {

constexpr std::int16_t kFirstTxnCommitWithStaleEpoch = 6;  // KIP-1319.

// Each record repeats the group id, so a small request can become gigabytes of records, which no log would accept.
template <class Topics>
bool has_too_large_keys(std::string_view group_id, const Topics& topics) {
  constexpr std::size_t kKeyBytesMax = 16 << 20;
  std::size_t bytes = 0;
  for (const auto& topic : topics) bytes += topic.partitions.size() * (group_id.size() + topic.name.size());
  return bytes > kKeyBytesMax;
}

// Returns whether the tombstones fit into a batch with the default of max.message.bytes.
bool fit_into_one_batch(const std::vector<CoordinatorRecord>& tombstones) {
  constexpr std::size_t kFramingBytes = 16;
  constexpr std::size_t kBatchBytesMax = 1'000'000;
  std::size_t bytes = 0;
  for (const CoordinatorRecord& record : tombstones) bytes += kFramingBytes + record.key.size();
  return bytes <= kBatchBytesMax;
}

}  // namespace

ErrorCode GroupMachine::validate_commit_of(const ClassicGroup& group, const CommitCommand& command) const {
  const bool is_empty = group.is(ClassicState::empty);
  // The commit comes from a tool, or from a consumer that assigns its partitions itself.
  if (command.generation_id < 0 && is_empty) return ErrorCode::NONE;
  if (command.generation_id >= 0 || !command.member.member_id.empty() || command.member.group_instance_id) {
    const ErrorCode error = group.validate_member(command.member.member_id, command.member.group_instance_id);
    if (error != ErrorCode::NONE) return error;
    if (command.generation_id != group.generation_id()) return ErrorCode::ILLEGAL_GENERATION;
  } else if (!is_empty && !command.is_transactional) {
    return ErrorCode::UNKNOWN_MEMBER_ID;  // Producers before KIP-447 do not name the member.
  }
  if (command.is_transactional) return ErrorCode::NONE;
  // The member has joined this generation and does not have its assignment yet.
  return group.is(ClassicState::completing_rebalance) ? ErrorCode::REBALANCE_IN_PROGRESS : ErrorCode::NONE;
}

ErrorCode GroupMachine::validate_commit(const CommitCommand& command, Moment now) {
  if (const GroupKind* kind = kind_of(command.group_id)) {
    const ErrorCode error = kind->validate_commit(command);
    const bool knows_stale_epochs = !command.is_transactional || command.version >= kFirstTxnCommitWithStaleEpoch;
    return error == ErrorCode::STALE_MEMBER_EPOCH && !knows_stale_epochs ? ErrorCode::ILLEGAL_GENERATION : error;
  }
  ClassicGroup* group = groups_.find(command.group_id);
  if (!group) {
    if (command.generation_id < 0) return ErrorCode::NONE;
    return command.knows_missing_groups ? ErrorCode::GROUP_ID_NOT_FOUND : ErrorCode::ILLEGAL_GENERATION;
  }
  const ErrorCode error = validate_commit_of(*group, command);
  if (error != ErrorCode::NONE || command.is_transactional) return error;
  // A consumer's own commit also counts as a heartbeat.
  ClassicMember* member = group->find(command.member.member_id);
  if (member && !group->is(ClassicState::completing_rebalance)) groups_.restart_session(*group, *member, now);
  return ErrorCode::NONE;
}

PartitionCodes GroupMachine::commit_offsets(const CommitCommand& command, Moment now, Effects& effects) {
  now_ms_ = now.wall_ms;
  PartitionCodes codes{validate_commit(command, now), {}};
  if (codes.error != ErrorCode::NONE) return codes;
  if (has_too_large_keys(command.group_id, command.topics)) return {ErrorCode::UNKNOWN_SERVER_ERROR, {}};
  for (const CommitCommand::Topic& topic : command.topics) {
    auto& of_topic = codes.topics.emplace_back();
    if (!deleted_topics_.admit_commit(topic.name, topic.id, end_offset_)) {
      of_topic.assign(topic.partitions.size(), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
      continue;
    }
    for (const CommitCommand::Partition& partition : topic.partitions) {
      if (wire::java_length(partition.metadata) > settings_.offset_metadata_max) {
        of_topic.push_back(ErrorCode::OFFSET_METADATA_TOO_LARGE);
        continue;
      }
      of_topic.push_back(ErrorCode::NONE);
      wire::OffsetCommitValue value;
      value.offset = partition.offset;
      value.leader_epoch = partition.leader_epoch;
      value.metadata = partition.metadata;
      value.commit_timestamp = partition.commit_time_ms.value_or(now.wall_ms);
      if (command.retention_ms) value.expire_timestamp = wrapping_add(now.wall_ms, *command.retention_ms);
      value.topic_id = topic.id;
      deleted_topics_.save(offsets_, command.group_id, topic.name, partition.index, effects);
      effects.records.push_back(offset_commit_record(command.group_id, topic.name, partition.index, value));
      effects.count(CoordinatorEvent::offset_commits);
    }
  }
  return codes;
}

bool GroupMachine::is_subscribed_to(std::string_view group_id, std::string_view topic) const {
  if (const GroupKind* kind = kind_of(group_id)) return kind->is_subscribed_to(group_id, topic);
  return groups_.find(group_id)->is_subscribed_to(topic);
}

ErrorCode GroupMachine::validate_offset_delete(std::string_view group_id) const {
  if (const GroupKind* kind = kind_of(group_id)) return kind->validate_offset_delete(group_id);
  const ClassicGroup* group = groups_.find(group_id);
  if (group == nullptr) return ErrorCode::GROUP_ID_NOT_FOUND;
  const bool has_unknown_subscriptions = !group->is(ClassicState::empty) && !group->uses_consumer_protocol();
  return has_unknown_subscriptions ? ErrorCode::NON_EMPTY_GROUP : ErrorCode::NONE;
}

PartitionCodes GroupMachine::delete_offsets(std::string_view group_id, const std::vector<TopicPartitions>& topics,
                                            Effects& effects) {
  PartitionCodes codes{validate_offset_delete(group_id), {}};
  if (codes.error != ErrorCode::NONE) return codes;
  if (has_too_large_keys(group_id, topics)) return {ErrorCode::UNKNOWN_SERVER_ERROR, {}};
  for (const TopicPartitions& topic : topics) {
    const bool is_subscribed = is_subscribed_to(group_id, topic.name);
    codes.topics.emplace_back(topic.partitions.size(),
                              is_subscribed ? ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC : ErrorCode::NONE);
    if (is_subscribed) continue;
    for (const std::int32_t partition : topic.partitions) {
      if (offsets_.stable().find(group_id, topic.name, partition) ||
          offsets_.is_pending(group_id, topic.name, partition)) {
        effects.records.push_back(offset_commit_tombstone(group_id, topic.name, partition));
        effects.count(CoordinatorEvent::offset_deletions);
      }
    }
  }
  return codes;
}

ErrorCode GroupMachine::delete_group(std::string_view group_id, Effects& effects) {
  const ClassicGroup* group = groups_.find(group_id);
  const GroupKind* kind = kind_of(group_id);
  if (group == nullptr && kind == nullptr) return ErrorCode::GROUP_ID_NOT_FOUND;
  if (kind != nullptr ? !kind->is_empty(group_id) : !group->is(ClassicState::empty)) return ErrorCode::NON_EMPTY_GROUP;
  if (const OffsetTable::Topics* topics = offsets_.stable().topics_of(group_id)) {
    for (const auto& [topic, partitions] : *topics) {
      for (const auto& [partition, offset] : partitions) {
        effects.records.push_back(offset_commit_tombstone(group_id, topic, partition));
      }
    }
  }
  for (const auto& [topic, partition] : offsets_.pending_of(group_id)) {
    effects.records.push_back(offset_commit_tombstone(group_id, topic, partition));
  }
  if (kind != nullptr) {
    kind->add_tombstones(group_id, effects);
  } else {
    effects.records.push_back(group_metadata_tombstone(group_id));
  }
  effects.is_atomic = fit_into_one_batch(effects.records);  // A group of any size can be deleted.
  return ErrorCode::NONE;
}

void GroupMachine::remove_expired(Moment now, Effects& effects) {
  effects.is_atomic = false;
  for (const auto& [id, group] : groups_.all()) {
    const bool has_nothing_left = remove_expired_of(group, now, effects);
    if (has_nothing_left && group.is(ClassicState::empty)) effects.records.push_back(group_metadata_tombstone(id));
  }
  for (const auto& [type, kind] : kinds_) {
    std::vector<GroupListing> listings;
    kind->list({}, listings);
    for (const GroupListing& group : listings) {
      const bool has_nothing_left = remove_expired_offsets(group.group_id, std::nullopt, now, effects);
      if (has_nothing_left && kind->is_empty(group.group_id) && kind->can_expire(group.group_id)) {
        kind->add_tombstones(group.group_id, effects);
      }
    }
  }
}

bool GroupMachine::remove_expired_of(const ClassicGroup& group, Moment now, Effects& effects) const {
  std::optional<std::int64_t> since;
  if (group.protocol_type()) {
    if (group.is(ClassicState::empty)) {
      since = group.state_since_ms();
    } else if (!group.uses_consumer_protocol() || !group.subscribed_topics() || !group.is(ClassicState::stable)) {
      return false;
    }
  }
  return remove_expired_offsets(group.group_id(), since, now, effects);
}

// The retention time begins at `since_ms`, or else at the time of each commit.  Returns whether no offset is left.
bool GroupMachine::remove_expired_offsets(std::string_view group_id, std::optional<std::int64_t> since_ms, Moment now,
                                          Effects& effects) const {
  const OffsetTable::Topics* topics = offsets_.stable().topics_of(group_id);
  if (topics == nullptr) return !offsets_.has_pending(group_id);
  bool has_nothing_left = true;
  for (const auto& [topic, partitions] : *topics) {
    const bool is_subscribed = is_subscribed_to(group_id, topic);
    for (const auto& [partition, offset] : partitions) {
      const std::int64_t age_ms = wrapping_subtract(now.expiry_ms(), since_ms.value_or(offset.commit_timestamp_ms));
      const bool is_expired = offset.expire_timestamp_ms ? now.expiry_ms() >= *offset.expire_timestamp_ms
                                                         : age_ms >= settings_.offsets_retention.count();
      if (is_subscribed || !is_expired || offsets_.is_pending(group_id, topic, partition)) {
        has_nothing_left = false;
      } else {
        effects.records.push_back(offset_commit_tombstone(group_id, topic, partition));
        effects.count(CoordinatorEvent::offset_expirations);
      }
    }
  }
  return has_nothing_left && !offsets_.has_pending(group_id);
}

}  // namespace muir::server
