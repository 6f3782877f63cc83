#include "server/coordinator/group/group_machine.h"
#include "server/coordinator/machine/with_prefix.h"

namespace muir::server {

std::optional<GroupDescription> GroupMachine::describe(std::string_view group_id) const {
  const ClassicGroup* group = groups_.find(group_id);
  if (!group) return std::nullopt;
  const bool is_stable = group->is(ClassicState::stable);
  GroupDescription description{.state = name_of(group->state()),
                               .protocol_type = group->protocol_type().value_or(""),
                               .protocol_data = is_stable ? group->protocol_name().value_or("") : "",
                               .members = {}};
  for (const auto& [id, member] : group->members()) {
    // Metadata belongs to a protocol, so there is none to show before the group has chosen one.
    const SharedBytes metadata = is_stable ? member.metadata(description.protocol_data) : share({});
    description.members.push_back(
        {id, member.group_instance_id, member.client_id, member.client_host, metadata, member.assignment});
  }
  return description;
}

std::vector<GroupListing> GroupMachine::list(std::string_view prefix) const {
  std::vector<GroupListing> listings;
  for_each_with_prefix(groups_.all(), prefix, [&](const std::string& id, const ClassicGroup& group) {
    listings.push_back({id, group.protocol_type().value_or(""), name_of(group.state())});
  });
  for (const auto& [type, kind] : kinds_) kind->list(prefix, listings);
  return listings;
}

FetchedOffsets::Partition GroupMachine::fetch_offset(const OffsetFetchCommand& command,
                                                     const OffsetFetchCommand::Topic& topic, std::int32_t partition,
                                                     const DeletedTopics::IsStale& is_stale) const {
  if (command.require_stable && offsets_.is_pending(command.group_id, topic.name, partition)) {
    return {partition, wire::ErrorCode::UNSTABLE_OFFSET_COMMIT, std::nullopt};
  }
  const CommittedOffset* found = offsets_.stable().find(command.group_id, topic.name, partition);
  if (!found || is_stale(*found)) {
    const DeletedTopics::Kept kept = deleted_topics_.find_kept(offsets_, command.group_id, is_stale, partition);
    if (command.require_stable && kept.is_pending)
      return {partition, wire::ErrorCode::UNSTABLE_OFFSET_COMMIT, std::nullopt};
    if (kept.offset == nullptr) return {partition, wire::ErrorCode::NONE, std::nullopt};
    FetchedOffsets::Partition returned{partition, wire::ErrorCode::NONE, *kept.offset};
    returned.committed->topic_id = *is_stale.current_id;
    return returned;
  }
  const bool has_other_id = !found->topic_id.is_zero() && !topic.id.is_zero() && found->topic_id != topic.id;
  if (has_other_id) return {partition, wire::ErrorCode::NONE, std::nullopt};
  return {partition, wire::ErrorCode::NONE, *found};
}

std::vector<OffsetFetchCommand::Topic> GroupMachine::committed_partitions(std::string_view group_id) const {
  std::vector<OffsetFetchCommand::Topic> all;
  const OffsetTable::Topics* topics = offsets_.stable().topics_of(group_id);
  if (topics == nullptr) return all;
  for (const auto& [name, partitions] : *topics) {
    const DeletedTopics::IsStale is_stale = deleted_topics_.test_of(name);
    OffsetFetchCommand::Topic topic{name, kZeroUuid, {}};
    for (const auto& [index, offset] : partitions) {
      if (!is_stale(offset)) topic.partitions.push_back(index);
    }
    if (!topic.partitions.empty()) all.push_back(std::move(topic));
  }
  return all;
}

FetchedOffsets GroupMachine::fetch_offsets(const OffsetFetchCommand& command) const {
  if (const GroupKind* kind = kind_of(command.group_id)) {
    const wire::ErrorCode error = kind->validate_fetch(command);
    if (error != wire::ErrorCode::NONE) return {{}, error};
  }
  std::vector<OffsetFetchCommand::Topic> all;
  if (!command.topics) all = committed_partitions(command.group_id);
  FetchedOffsets result;
  for (const auto& topic : command.topics ? *command.topics : all) {
    auto& fetched = result.topics.emplace_back(FetchedOffsets::Topic{topic.name, topic.id, {}});
    const DeletedTopics::IsStale is_stale = deleted_topics_.test_of(topic.name);
    for (const std::int32_t partition : topic.partitions) {
      fetched.partitions.push_back(fetch_offset(command, topic, partition, is_stale));
    }
  }
  return result;
}

}  // namespace muir::server
