#include "server/coordinator/share_group/share_group_record.h"

#include <algorithm>
#include <utility>

#include "server/coordinator/machine/record_coding.h"
#include "wire/schema/share_group_current_member_assignment_key.h"
#include "wire/schema/share_group_current_member_assignment_value.h"
#include "wire/schema/share_group_member_metadata_key.h"
#include "wire/schema/share_group_member_metadata_value.h"
#include "wire/schema/share_group_metadata_key.h"
#include "wire/schema/share_group_metadata_value.h"
#include "wire/schema/share_group_state_partition_metadata_key.h"
#include "wire/schema/share_group_state_partition_metadata_value.h"
#include "wire/schema/share_group_target_assignment_member_key.h"
#include "wire/schema/share_group_target_assignment_member_value.h"
#include "wire/schema/share_group_target_assignment_metadata_key.h"
#include "wire/schema/share_group_target_assignment_metadata_value.h"

namespace muir::server {
namespace {

using MemberKey = wire::ShareGroupMemberMetadataKey;
using MemberValue = wire::ShareGroupMemberMetadataValue;
using GroupKey = wire::ShareGroupMetadataKey;
using GroupValue = wire::ShareGroupMetadataValue;
using TargetKey = wire::ShareGroupTargetAssignmentMetadataKey;
using TargetValue = wire::ShareGroupTargetAssignmentMetadataValue;
using TargetMemberKey = wire::ShareGroupTargetAssignmentMemberKey;
using TargetMemberValue = wire::ShareGroupTargetAssignmentMemberValue;
using CurrentKey = wire::ShareGroupCurrentMemberAssignmentKey;
using CurrentValue = wire::ShareGroupCurrentMemberAssignmentValue;
using PartitionMetadataKey = wire::ShareGroupStatePartitionMetadataKey;
using StateValue = wire::ShareGroupStatePartitionMetadataValue;

template <class Key>
OwnedBytes key_bytes(std::string_view group_id, [[maybe_unused]] std::string_view member_id = {}) {
  Key key;
  key.group_id = group_id;
  if constexpr (requires { key.member_id; }) key.member_id = member_id;
  return encode_key(key);
}

template <class Topic>
Topic& add_topic(std::vector<Topic>& topics, const Uuid& id, const std::set<std::int32_t>& partitions) {
  Topic& topic = topics.emplace_back();
  topic.topic_id = id;
  topic.partitions.assign(partitions.begin(), partitions.end());
  return topic;
}

template <class Topic>
SharedPartitions partitions_of(const std::vector<Topic>& topics) {
  SharedPartitions partitions;
  for (const Topic& topic : topics) {
    if (!topic.partitions.empty()) partitions[topic.topic_id].insert(topic.partitions.begin(), topic.partitions.end());
  }
  return partitions;
}

// --- Each apply_value() changes a group by one record.  After compaction any earlier record may be missing.

void apply_value(ShareGroup& group, const std::string& member_id, const std::optional<MemberValue>& value) {
  ShareMemberMetadata& metadata = group.members[member_id].metadata;
  for (const std::string& topic : metadata.topics) {
    if (--group.subscribers.at(topic) == 0) group.subscribers.erase(topic);
  }
  if (!value) {
    group.members.erase(member_id);
    return;
  }
  const std::set<std::string_view> topics(value->subscribed_topic_names.begin(), value->subscribed_topic_names.end());
  metadata.rack_id = value->rack_id;
  metadata.client_id = value->client_id;
  metadata.client_host = value->client_host;
  metadata.topics = std::vector<std::string>(topics.begin(), topics.end());
  for (const std::string& topic : metadata.topics) ++group.subscribers[topic];
}

void apply_value(ShareGroup& group, const std::string& /*member_id*/, const std::optional<GroupValue>& value) {
  if (!value) return;
  group.epoch = value->epoch;
  group.metadata_hash = value->metadata_hash;
}

void apply_value(ShareGroup& group, const std::string& /*member_id*/, const std::optional<TargetValue>& value) {
  group.assignment_epoch = value ? value->assignment_epoch : -1;
  group.assignment_timestamp = value ? value->assignment_timestamp : 0;
}

void apply_value(ShareGroup& group, const std::string& member_id, const std::optional<TargetMemberValue>& value) {
  if (value) {
    group.targets[member_id] = partitions_of(value->topic_partitions);
  } else {
    group.targets.erase(member_id);
  }
}

void apply_value(ShareGroup& group, const std::string& member_id, const std::optional<CurrentValue>& value) {
  if (value) {
    group.members[member_id].assignment = {value->member_epoch, value->previous_member_epoch,
                                           partitions_of(value->assigned_partitions)};
  } else if (const auto found = group.members.find(member_id); found != group.members.end()) {
    found->second.assignment = {-1, -1, {}};
  }
}

void apply_value(ShareGroup& group, const std::string& /*member_id*/, const std::optional<StateValue>& value) {
  group.state_topics.clear();
  group.has_state_record = value.has_value();
  if (!value) return;
  const auto entry_of = [&group](const auto& topic) -> StateTopic& {
    StateTopic& entry = group.state_topics[topic.topic_id];
    entry.name = topic.topic_name;
    return entry;
  };
  for (const auto& topic : value->deleting_topics) entry_of(topic).is_deleting = true;
  for (const auto& topic : value->initializing_topics)
    entry_of(topic).initializing.insert(topic.partitions.begin(), topic.partitions.end());
  for (const auto& topic : value->initialized_topics)
    entry_of(topic).initialized.insert(topic.partitions.begin(), topic.partitions.end());
}

template <class Key, class Value>
Result<ShareGroupRecord> parse(wire::Reader& reader, std::optional<ByteView> bytes) {
  const auto key = decode_body<Key>(reader, 0);
  if (!key) return key.error();
  auto value = decode_value<Value>(bytes);
  if (!value) return value.error();
  ShareGroupRecord record;
  record.type = static_cast<ShareRecordType>(Key::kApiKey);
  record.group_id = key->group_id;
  if constexpr (requires { key->member_id; }) record.member_id = key->member_id;
  record.is_tombstone = !bytes;
  record.apply = [member_id = record.member_id, decoded = std::move(*value)](ShareGroup& group) {
    apply_value(group, member_id, decoded);
  };
  return record;
}

}  // namespace

Result<ShareGroupRecord> parse_share_group_record(const ReplayedRecord& record) {
  wire::Reader reader(record.key);
  const auto type = static_cast<ShareRecordType>(reader.read_int16());
  if (!reader.ok()) return reader.error();
  switch (type) {
    case ShareRecordType::member_metadata:
      return parse<MemberKey, MemberValue>(reader, record.value);
    case ShareRecordType::group_metadata:
      return parse<GroupKey, GroupValue>(reader, record.value);
    case ShareRecordType::target_metadata:
      return parse<TargetKey, TargetValue>(reader, record.value);
    case ShareRecordType::target_member:
      return parse<TargetMemberKey, TargetMemberValue>(reader, record.value);
    case ShareRecordType::current_assignment:
      return parse<CurrentKey, CurrentValue>(reader, record.value);
    case ShareRecordType::state_partitions:
      return parse<PartitionMetadataKey, StateValue>(reader, record.value);
  }
  return make_error_code(wire::Errc::unsupported_version);
}

void ShareGroupWriter::member_metadata(std::string_view member_id, const ShareMemberMetadata& metadata) {
  MemberValue value;
  value.rack_id = metadata.rack_id;
  value.client_id = metadata.client_id;
  value.client_host = metadata.client_host;
  value.subscribed_topic_names.assign(metadata.topics.begin(), metadata.topics.end());
  effects_.records.push_back({key_bytes<MemberKey>(group_id_, member_id), encode_value(0, value)});
}

void ShareGroupWriter::group_metadata(std::int32_t epoch, std::int64_t metadata_hash) {
  GroupValue value;
  value.epoch = epoch;
  value.metadata_hash = metadata_hash;
  effects_.records.push_back({key_bytes<GroupKey>(group_id_), encode_value(0, value)});
}

void ShareGroupWriter::target_metadata(std::int32_t epoch, std::int64_t timestamp) {
  TargetValue value;
  value.assignment_epoch = epoch;
  value.assignment_timestamp = timestamp;
  effects_.records.push_back({key_bytes<TargetKey>(group_id_), encode_value(0, value)});
}

void ShareGroupWriter::target_member(std::string_view member_id, const SharedPartitions& partitions) {
  TargetMemberValue value;
  for (const auto& [id, indexes] : partitions) add_topic(value.topic_partitions, id, indexes);
  effects_.records.push_back({key_bytes<TargetMemberKey>(group_id_, member_id), encode_value(0, value)});
}

void ShareGroupWriter::current_assignment(std::string_view member_id, const ShareMemberAssignment& assignment) {
  CurrentValue value;  // Its state is always 0, stable: a member of a share group never waits for a revocation.
  value.member_epoch = assignment.epoch;
  value.previous_member_epoch = assignment.previous_epoch;
  for (const auto& [id, indexes] : assignment.partitions) add_topic(value.assigned_partitions, id, indexes);
  effects_.records.push_back({key_bytes<CurrentKey>(group_id_, member_id), encode_value(0, value)});
}

void ShareGroupWriter::state_partitions(const StateTopics& topics) {
  StateValue value;
  for (const auto& [id, topic] : topics) {
    if (!topic.initializing.empty())
      add_topic(value.initializing_topics, id, topic.initializing).topic_name = topic.name;
    if (!topic.initialized.empty()) add_topic(value.initialized_topics, id, topic.initialized).topic_name = topic.name;
    if (!topic.is_deleting) continue;
    auto& deleting = value.deleting_topics.emplace_back();
    deleting.topic_id = id;
    deleting.topic_name = topic.name;
  }
  effects_.records.push_back({key_bytes<PartitionMetadataKey>(group_id_), encode_value(0, value)});
}

void ShareGroupWriter::remove_member(std::string_view member_id) {
  effects_.records.push_back({key_bytes<CurrentKey>(group_id_, member_id), std::nullopt});
  effects_.records.push_back({key_bytes<TargetMemberKey>(group_id_, member_id), std::nullopt});
  effects_.records.push_back({key_bytes<MemberKey>(group_id_, member_id), std::nullopt});
}

void ShareGroupWriter::remove_empty_group() {
  effects_.records.push_back({key_bytes<TargetKey>(group_id_), std::nullopt});
  effects_.records.push_back({key_bytes<PartitionMetadataKey>(group_id_), std::nullopt});
  effects_.records.push_back({key_bytes<GroupKey>(group_id_), std::nullopt});
}

}  // namespace muir::server
