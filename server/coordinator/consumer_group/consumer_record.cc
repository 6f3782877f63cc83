#include "server/coordinator/consumer_group/consumer_record.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/coordinator/machine/record_coding.h"
#include "wire/schema/consumer_group_current_member_assignment_value.h"
#include "wire/schema/consumer_group_member_metadata_key.h"
#include "wire/schema/consumer_group_member_metadata_value.h"
#include "wire/schema/consumer_group_metadata_key.h"
#include "wire/schema/consumer_group_metadata_value.h"
#include "wire/schema/consumer_group_regular_expression_value.h"
#include "wire/schema/consumer_group_target_assignment_member_value.h"
#include "wire/schema/consumer_group_target_assignment_metadata_value.h"

namespace muir::server::consumer {
namespace {

// The keys of all types have one of these two layouts.
using GroupKey = wire::ConsumerGroupMetadataKey;
using NamedKey = wire::ConsumerGroupMemberMetadataKey;

using CurrentValue = wire::ConsumerGroupCurrentMemberAssignmentValue;
using MetadataValue = wire::ConsumerGroupMemberMetadataValue;
using TargetValue = wire::ConsumerGroupTargetAssignmentMemberValue;

constexpr std::int16_t kValueVersion = 0;

bool has_name(RecordType type) {
  return type != RecordType::group_epoch && type != RecordType::partition_metadata && type != RecordType::target_epoch;
}

GroupEpoch from_wire(const wire::ConsumerGroupMetadataValue& value) { return {value.epoch, value.metadata_hash}; }

TargetEpoch from_wire(const wire::ConsumerGroupTargetAssignmentMetadataValue& value) {
  return {value.assignment_epoch, value.assignment_timestamp};
}

ResolvedRegex from_wire(const wire::ConsumerGroupRegularExpressionValue& value) {
  return {to_sorted(value.topics), value.version, value.timestamp};
}

MemberMetadata from_wire(const MetadataValue& value) {
  MemberMetadata metadata;
  metadata.instance_id = value.instance_id;
  metadata.rack_id = value.rack_id;
  metadata.client_id = value.client_id;
  metadata.client_host = value.client_host;
  metadata.topics = to_sorted(value.subscribed_topic_names);
  metadata.regex = value.subscribed_topic_regex.value_or("");
  metadata.rebalance_timeout = Milliseconds(value.rebalance_timeout_ms);
  metadata.assignor = value.server_assignor;
  const auto& classic = value.classic_member_metadata;
  if (!classic || classic->supported_protocols.empty()) return metadata;
  metadata.classic = ClassicMetadata{Milliseconds(classic->session_timeout_ms), {}};
  for (const auto& protocol : classic->supported_protocols) {
    metadata.classic->protocols.push_back({std::string(protocol.name), share(protocol.metadata)});
  }
  return metadata;
}

Partitions from_wire(const TargetValue& value) {
  std::vector<PartitionKey> partitions;
  for (const auto& topic : value.topic_partitions) {
    for (const std::int32_t index : topic.partitions) partitions.push_back({topic.topic_id, PartitionId{index}});
  }
  return to_sorted(std::move(partitions));
}

// Older records have no epoch for each partition.  The member's epoch applies then.
PartitionEpochs from_wire(const std::vector<CurrentValue::TopicPartitions>& topics, std::int32_t member_epoch) {
  PartitionEpochs epochs;
  for (const auto& topic : topics) {
    const bool has_epochs = topic.assignment_epochs && topic.assignment_epochs->size() == topic.partitions.size();
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      epochs[{topic.topic_id, PartitionId{topic.partitions[i]}}] =
          has_epochs ? (*topic.assignment_epochs)[i] : std::max(member_epoch, 0);
    }
  }
  return epochs;
}

CurrentAssignment from_wire(const CurrentValue& value) {
  const bool is_known = value.state >= 0 && value.state <= static_cast<std::int8_t>(MemberState::unreleased);
  return {.epoch = value.member_epoch,
          .previous_epoch = value.previous_member_epoch,
          .state = is_known ? static_cast<MemberState>(value.state) : MemberState::unknown,
          .assigned = from_wire(value.assigned_partitions, value.member_epoch),
          .revoking = from_wire(value.partitions_pending_revocation, value.member_epoch)};
}

std::vector<CurrentValue::TopicPartitions> to_wire(const PartitionEpochs& epochs) {
  auto topics = by_topic<CurrentValue::TopicPartitions>(partitions_of(epochs));
  auto next = epochs.begin();
  for (auto& topic : topics) {
    for (std::int32_t& epoch : topic.assignment_epochs.emplace(topic.partitions.size())) epoch = (next++)->second;
  }
  return topics;
}

template <wire::Message Value>
Result<ConsumerRecord::Value> parse_as(ByteView bytes) {
  const auto value = decode_value<Value>(bytes);
  if (!value) return value.error();
  return ConsumerRecord::Value(from_wire(**value));
}

Result<ConsumerRecord::Value> parse_value(RecordType type, ByteView bytes) {
  switch (type) {
    case RecordType::group_epoch:
      return parse_as<wire::ConsumerGroupMetadataValue>(bytes);
    case RecordType::member_metadata:
      return parse_as<MetadataValue>(bytes);
    case RecordType::target_epoch:
      return parse_as<wire::ConsumerGroupTargetAssignmentMetadataValue>(bytes);
    case RecordType::member_target:
      return parse_as<TargetValue>(bytes);
    case RecordType::current_assignment:
      return parse_as<CurrentValue>(bytes);
    case RecordType::resolved_regex:
      return parse_as<wire::ConsumerGroupRegularExpressionValue>(bytes);
    case RecordType::partition_metadata:
      break;
  }
  return ConsumerRecord::Value();
}

}  // namespace

bool is_record_type(std::int16_t type) {
  const auto as_type = static_cast<RecordType>(type);
  return (as_type >= RecordType::group_epoch && as_type <= RecordType::current_assignment) ||
         as_type == RecordType::resolved_regex;
}

Result<ConsumerRecord> parse_record(ByteView key, std::optional<ByteView> value) {
  wire::Reader reader(key);
  ConsumerRecord record;
  record.type = static_cast<RecordType>(reader.read_int16());
  if (!reader.ok()) return reader.error();
  if (has_name(record.type)) {
    const auto fields = decode_body<NamedKey>(reader, 0);
    if (!fields) return fields.error();
    record.group_id = fields->group_id;
    record.name = fields->member_id;
  } else {
    const auto fields = decode_body<GroupKey>(reader, 0);
    if (!fields) return fields.error();
    record.group_id = fields->group_id;
  }
  if (!value) return record;
  auto parsed = parse_value(record.type, *value);
  if (!parsed) return parsed.error();
  record.value = std::move(*parsed);
  return record;
}

void RecordWriter::add(RecordType type, std::string_view name, std::optional<OwnedBytes> value) {
  const auto prefix = static_cast<std::int16_t>(type);
  OwnedBytes key = has_name(type) ? encode_prefixed(prefix, 0, NamedKey{.group_id = group_id_, .member_id = name})
                                  : encode_prefixed(prefix, 0, GroupKey{.group_id = group_id_});
  records_.push_back({std::move(key), std::move(value)});
}

void RecordWriter::write(const GroupEpoch& epoch) {
  const wire::ConsumerGroupMetadataValue value{.epoch = epoch.epoch, .metadata_hash = epoch.topics_hash};
  add(RecordType::group_epoch, {}, encode_value(kValueVersion, value));
}

void RecordWriter::write(const TargetEpoch& epoch) {
  const wire::ConsumerGroupTargetAssignmentMetadataValue value{.assignment_epoch = epoch.epoch,
                                                               .assignment_timestamp = epoch.timestamp_ms};
  add(RecordType::target_epoch, {}, encode_value(kValueVersion, value));
}

void RecordWriter::write(std::string_view member_id, const MemberMetadata& metadata) {
  MetadataValue value;
  value.instance_id = metadata.instance_id;
  value.rack_id = metadata.rack_id;
  value.client_id = metadata.client_id;
  value.client_host = metadata.client_host;
  value.subscribed_topic_names.assign(metadata.topics.begin(), metadata.topics.end());
  value.subscribed_topic_regex = metadata.regex;
  value.rebalance_timeout_ms = static_cast<std::int32_t>(metadata.rebalance_timeout.count());
  value.server_assignor = metadata.assignor;
  value.classic_member_metadata.reset();
  if (metadata.classic) {
    auto& classic = value.classic_member_metadata.emplace(MetadataValue::ClassicMemberMetadata());
    classic.session_timeout_ms = static_cast<std::int32_t>(metadata.classic->session_timeout.count());
    for (const MemberProtocol& protocol : metadata.classic->protocols) {
      classic.supported_protocols.push_back({.name = protocol.name, .metadata = *protocol.metadata});
    }
  }
  add(RecordType::member_metadata, member_id, encode_value(kValueVersion, value));
}

void RecordWriter::write(std::string_view member_id, const Partitions& target) {
  const TargetValue value{.topic_partitions = by_topic<TargetValue::TopicPartition>(target)};
  add(RecordType::member_target, member_id, encode_value(kValueVersion, value));
}

void RecordWriter::write(std::string_view member_id, const CurrentAssignment& current) {
  const CurrentValue value{.member_epoch = current.epoch,
                           .previous_member_epoch = current.previous_epoch,
                           .state = static_cast<std::int8_t>(current.state),
                           .assigned_partitions = to_wire(current.assigned),
                           .partitions_pending_revocation = to_wire(current.revoking)};
  add(RecordType::current_assignment, member_id, encode_value(kValueVersion, value));
}

void RecordWriter::write(std::string_view regex, const ResolvedRegex& resolved) {
  wire::ConsumerGroupRegularExpressionValue value;
  value.topics.assign(resolved.topics.begin(), resolved.topics.end());
  value.version = resolved.version;
  value.timestamp = resolved.timestamp_ms;
  add(RecordType::resolved_regex, regex, encode_value(kValueVersion, value));
}

void RecordWriter::write_tombstone(RecordType type, std::string_view name) { add(type, name, std::nullopt); }

void RecordWriter::write_member_tombstones(std::string_view member_id) {
  write_tombstone(RecordType::current_assignment, member_id);
  write_tombstone(RecordType::member_target, member_id);
  write_tombstone(RecordType::member_metadata, member_id);
}

void RecordWriter::write_group(const ConsumerGroup& group) {
  for (const auto& [id, member] : group.members()) write(id, member.metadata);
  write(group.group_epoch);
  for (const auto& [id, member] : group.members()) write(id, member.target.value_or(Partitions()));
  write(group.target_epoch);
  for (const auto& [id, member] : group.members()) write(id, member.current);
}

void RecordWriter::write_group_tombstones(const ConsumerGroup& group) {
  for (const auto& [id, member] : group.members()) write_tombstone(RecordType::current_assignment, id);
  for (const auto& [id, member] : group.members()) write_tombstone(RecordType::member_target, id);
  write_tombstone(RecordType::target_epoch);
  for (const auto& [id, member] : group.members()) write_tombstone(RecordType::member_metadata, id);
  for (const auto& [regex, resolved] : group.resolved_regexes()) write_tombstone(RecordType::resolved_regex, regex);
  write_tombstone(RecordType::partition_metadata);
  write_tombstone(RecordType::group_epoch);
}

std::size_t batch_bytes_of(const std::vector<CoordinatorRecord>& records) {
  constexpr std::size_t kRecordOverheadBytes = 16;
  std::size_t bytes = 0;
  for (const CoordinatorRecord& record : records) {
    bytes += kRecordOverheadBytes + record.key.size() + (record.value ? record.value->size() : 0);
  }
  return bytes;
}

void split_if_large(Effects& effects) {
  constexpr std::size_t kAtomicBytesMax = 512 << 10;
  effects.is_atomic = batch_bytes_of(effects.records) <= kAtomicBytesMax;
}

}  // namespace muir::server::consumer
