#include "server/coordinator/streams_group/records.h"

#include <utility>

#include "server/coordinator/machine/record_coding.h"
#include "wire/schema/streams_group_current_member_assignment_key.h"
#include "wire/schema/streams_group_current_member_assignment_value.h"
#include "wire/schema/streams_group_member_metadata_key.h"
#include "wire/schema/streams_group_member_metadata_value.h"
#include "wire/schema/streams_group_metadata_key.h"
#include "wire/schema/streams_group_metadata_value.h"
#include "wire/schema/streams_group_target_assignment_member_key.h"
#include "wire/schema/streams_group_target_assignment_member_value.h"
#include "wire/schema/streams_group_target_assignment_metadata_key.h"
#include "wire/schema/streams_group_target_assignment_metadata_value.h"
#include "wire/schema/streams_group_topology_key.h"

namespace muir::server::streams {
namespace {

using GroupKey = wire::StreamsGroupMetadataKey;
using GroupValue = wire::StreamsGroupMetadataValue;
using TopologyKey = wire::StreamsGroupTopologyKey;
using TargetEpochKey = wire::StreamsGroupTargetAssignmentMetadataKey;
using TargetEpochValue = wire::StreamsGroupTargetAssignmentMetadataValue;
using MemberKey = wire::StreamsGroupMemberMetadataKey;
using MemberValue = wire::StreamsGroupMemberMetadataValue;
using TargetKey = wire::StreamsGroupTargetAssignmentMemberKey;
using TargetValue = wire::StreamsGroupTargetAssignmentMemberValue;
using CurrentKey = wire::StreamsGroupCurrentMemberAssignmentKey;
using CurrentValue = wire::StreamsGroupCurrentMemberAssignmentValue;

std::string_view view_of(const std::string& text) { return text; }

// Active tasks in the records of older brokers have no epochs of their own, and get `default_epoch`.
template <class TaskIds>
void read_tasks(const std::vector<TaskIds>& listed, Role role, std::int32_t default_epoch, Tasks& tasks) {
  for (const TaskIds& ids : listed) {
    for (std::size_t at = 0; at < ids.partitions.size(); ++at) {
      std::int32_t epoch = default_epoch;
      if constexpr (requires { ids.assignment_epochs; }) {
        const auto& epochs = ids.assignment_epochs;
        if (epochs && epochs->size() == ids.partitions.size()) epoch = (*epochs)[at];
      }
      tasks[{role, {std::string(ids.subtopology_id), ids.partitions[at]}}] = role == Role::active ? epoch : 0;
    }
  }
}

template <class List>
Tasks read_tasks(const List& active, const List& standby, const List& warmup, std::int32_t default_epoch) {
  Tasks tasks;
  read_tasks(active, Role::active, default_epoch, tasks);
  read_tasks(standby, Role::standby, 0, tasks);
  read_tasks(warmup, Role::warmup, 0, tasks);
  return tasks;
}

// `listed` has the active tasks of `tasks`, which come first there, in the same order.
void add_epochs(std::vector<CurrentValue::TaskIds>& listed, const Tasks& tasks) {
  auto task = tasks.begin();
  for (CurrentValue::TaskIds& ids : listed) {
    auto& epochs = ids.assignment_epochs.emplace();
    while (epochs.size() < ids.partitions.size()) epochs.push_back((task++)->second);
  }
}

GroupMetadata from_value(const GroupValue& value) {
  GroupMetadata metadata;
  metadata.epoch = value.epoch;
  metadata.topics_hash = value.metadata_hash;
  metadata.validated_topology_epoch = value.validated_topology_epoch;
  if (value.last_assignment_configs) {
    for (const auto& config : *value.last_assignment_configs)
      metadata.assignment_configs.emplace(config.key, config.value);
  }
  metadata.stored_description_epoch = value.stored_description_topology_epoch;
  metadata.failed_description_epoch = value.failed_description_topology_epoch;
  return metadata;
}

Record::TargetEpoch from_value(const TargetEpochValue& value) {
  return {value.assignment_epoch, value.assignment_timestamp};
}

MemberMetadata from_value(const MemberValue& value) {
  MemberMetadata metadata;
  metadata.instance_id = value.instance_id;
  metadata.rack_id = value.rack_id;
  metadata.client_id = value.client_id;
  metadata.client_host = value.client_host;
  metadata.rebalance_timeout_ms = value.rebalance_timeout_ms;
  metadata.topology_epoch = value.topology_epoch;
  metadata.process_id = value.process_id;
  if (const auto& endpoint = value.user_endpoint)
    metadata.user_endpoint = {std::string(endpoint->host), endpoint->port};
  for (const auto& tag : value.client_tags) metadata.client_tags.emplace(tag.key, tag.value);
  return metadata;
}

Tasks from_value(const TargetValue& value) {
  return read_tasks(value.active_tasks, value.standby_tasks, value.warmup_tasks, 0);
}

CurrentAssignment from_value(const CurrentValue& value) {
  const auto state = static_cast<MemberState>(value.state);
  const bool is_known = state >= MemberState::stable && state <= MemberState::unreleased_tasks;
  return {value.member_epoch, value.previous_member_epoch, is_known ? state : MemberState::unknown,
          read_tasks(value.active_tasks, value.standby_tasks, value.warmup_tasks, value.member_epoch),
          read_tasks(value.active_tasks_pending_revocation, value.standby_tasks_pending_revocation,
                     value.warmup_tasks_pending_revocation, value.member_epoch)};
}

template <class Key>
std::optional<Record> parse_key(wire::Reader& reader, const ReplayedRecord& replayed) {
  const auto key = decode_body<Key>(reader, 0);
  if (!key) return std::nullopt;
  Record record;
  record.group_id = key->group_id;
  if constexpr (requires { key->member_id; }) record.member_id = key->member_id;
  record.is_tombstone = !replayed.value;
  return record;
}

template <class Key, class Value>
std::optional<Record> parse(wire::Reader& reader, const ReplayedRecord& replayed) {
  auto record = parse_key<Key>(reader, replayed);
  const auto value = decode_value<Value>(replayed.value);
  if (!record || !value) return std::nullopt;
  record->value = from_value(value->value_or(Value()));
  return record;
}

std::optional<Record> parse_topology(wire::Reader& reader, const ReplayedRecord& replayed) {
  auto record = parse_key<TopologyKey>(reader, replayed);
  Record::TopologyPtr topology = replayed.value ? Topology::from_record(*replayed.value) : nullptr;
  if (!record || (replayed.value && topology == nullptr)) return std::nullopt;
  record->value = std::move(topology);
  return record;
}

}  // namespace

bool is_streams_record(std::int16_t type) {
  return type == GroupKey::kApiKey || (type >= MemberKey::kApiKey && type <= TopologyKey::kApiKey);
}

std::optional<Record> parse_record(const ReplayedRecord& record) {
  wire::Reader reader(record.key);
  switch (reader.read_int16()) {
    case GroupKey::kApiKey:
      return parse<GroupKey, GroupValue>(reader, record);
    case TopologyKey::kApiKey:
      return parse_topology(reader, record);
    case TargetEpochKey::kApiKey:
      return parse<TargetEpochKey, TargetEpochValue>(reader, record);
    case MemberKey::kApiKey:
      return parse<MemberKey, MemberValue>(reader, record);
    case TargetKey::kApiKey:
      return parse<TargetKey, TargetValue>(reader, record);
    case CurrentKey::kApiKey:
      return parse<CurrentKey, CurrentValue>(reader, record);
    default:
      return std::nullopt;
  }
}

template <class Key>
void RecordWriter::add(std::optional<OwnedBytes> value, [[maybe_unused]] std::string_view member_id) {
  Key key;
  key.group_id = group_id_;
  if constexpr (requires { key.member_id; }) key.member_id = member_id;
  effects_.records.push_back({encode_key(key), std::move(value)});
}

void RecordWriter::group_metadata(const GroupMetadata& metadata) {
  GroupValue value;
  value.epoch = metadata.epoch;
  value.metadata_hash = metadata.topics_hash;
  value.validated_topology_epoch = metadata.validated_topology_epoch;
  auto& configs = value.last_assignment_configs.emplace();
  for (const auto& [key, text] : metadata.assignment_configs) configs.push_back({key, text, {}});
  value.stored_description_topology_epoch = metadata.stored_description_epoch;
  value.failed_description_topology_epoch = metadata.failed_description_epoch;
  add<GroupKey>(encode_value(0, value));
}

void RecordWriter::topology(const Topology& topology) { add<TopologyKey>(topology.record_value()); }

void RecordWriter::target_epoch(std::int32_t epoch, std::int64_t timestamp_ms) {
  TargetEpochValue value;
  value.assignment_epoch = epoch;
  value.assignment_timestamp = timestamp_ms;
  add<TargetEpochKey>(encode_value(0, value));
}

void RecordWriter::member_metadata(std::string_view member_id, const MemberMetadata& metadata) {
  MemberValue value;
  value.instance_id = metadata.instance_id;
  value.rack_id = metadata.rack_id;
  value.client_id = metadata.client_id;
  value.client_host = metadata.client_host;
  value.rebalance_timeout_ms = metadata.rebalance_timeout_ms;
  value.topology_epoch = metadata.topology_epoch;
  value.process_id = metadata.process_id;
  if (const auto& endpoint = metadata.user_endpoint)
    value.user_endpoint = MemberValue::Endpoint{endpoint->host, endpoint->port, {}};
  for (const auto& [key, text] : metadata.client_tags) value.client_tags.push_back({key, text, {}});
  add<MemberKey>(encode_value(0, value), member_id);
}

void RecordWriter::target(std::string_view member_id, const Tasks& tasks) {
  TargetValue value;
  set_tasks<TargetValue::TaskIds>(value, tasks, view_of);
  add<TargetKey>(encode_value(0, value), member_id);
}

void RecordWriter::current(std::string_view member_id, const CurrentAssignment& current) {
  using TaskIds = CurrentValue::TaskIds;
  CurrentValue value;
  value.member_epoch = current.epoch;
  value.previous_member_epoch = current.previous_epoch;
  value.state = static_cast<std::int8_t>(current.state);
  set_tasks<TaskIds>(value, current.assigned, view_of);
  value.active_tasks_pending_revocation = list_tasks<TaskIds>(current.revoking, Role::active, view_of);
  value.standby_tasks_pending_revocation = list_tasks<TaskIds>(current.revoking, Role::standby, view_of);
  value.warmup_tasks_pending_revocation = list_tasks<TaskIds>(current.revoking, Role::warmup, view_of);
  add_epochs(value.active_tasks, current.assigned);
  add_epochs(value.active_tasks_pending_revocation, current.revoking);
  add<CurrentKey>(encode_value(0, value), member_id);
}

void RecordWriter::remove_member(std::string_view member_id) {
  add<CurrentKey>(std::nullopt, member_id);
  add<TargetKey>(std::nullopt, member_id);
  add<MemberKey>(std::nullopt, member_id);
}

void RecordWriter::remove_group() {
  add<TargetEpochKey>(std::nullopt);
  add<GroupKey>(std::nullopt);
  add<TopologyKey>(std::nullopt);
}

}  // namespace muir::server::streams
