#include "server/coordinator/share_group/state_changes.h"

#include <algorithm>
#include <utility>

#include "server/coordinator/share_group/share_group_record.h"
#include "server/metadata/state/deletions.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

// Returns the group's topics without those that were deleted while no coordinator had loaded the group.
StateTopics existing_topics(const StateChanges::Context& context) {
  StateTopics topics = context.group.state_topics;
  std::erase_if(topics, [&context](const auto& topic) {
    return context.image.topics.find(topic.first) == nullptr && !has_deletion(context.image, topic.first);
  });
  return topics;
}

ShareStateCommand command_for(ShareStateOperation operation, std::string_view group_id, const Uuid& topic,
                              std::int32_t partition) {
  return {operation, {std::string(group_id), topic, partition}, {}, {}};
}

}  // namespace

bool StateChanges::has_overdue_change(std::string_view group_id, const SharedPartitions& missing, Instant now) const {
  return std::ranges::any_of(missing, [&](const auto& topic) {
    const auto deadline = running_until(group_id, topic.first);
    return deadline && *deadline <= now;
  });
}

std::vector<ShareStateCommand> StateChanges::initialize_missing(const Context& context, const SharedPartitions& missing,
                                                                std::int32_t state_epoch) {
  ShareStartOffsets offsets;
  for (const auto& [topic, partitions] : missing) {
    const auto deadline = running_until(context.group_id, topic);
    if (deadline && context.now < *deadline) continue;
    if (deadline) replaced_below_[std::string(context.group_id)][topic] = state_epoch;
    // A partition that was added to a consumed topic is read from its beginning, whatever share.auto.offset.reset says.
    const auto known = context.group.state_topics.find(topic);
    const bool is_consumed = known != context.group.state_topics.end() && !known->second.initialized.empty();
    for (const std::int32_t partition : partitions) offsets[topic][partition] = is_consumed ? 0 : -1;
  }
  return initialize(context, offsets, state_epoch);
}

std::vector<ShareStateCommand> StateChanges::initialize(const Context& context, const ShareStartOffsets& offsets,
                                                        std::int32_t state_epoch) {
  if (offsets.empty()) return {};
  StateTopics recorded = existing_topics(context);
  std::vector<ShareStateCommand> commands;
  std::set<Uuid> topics;
  for (const auto& [id, partitions] : offsets) {
    const TopicImage* const topic = context.image.topics.find(id);
    if (topic == nullptr) continue;
    topics.insert(id);
    StateTopic& entry = recorded[id];
    entry.name = topic->name.name;
    entry.is_deleting = false;
    for (const auto& [partition, start_offset] : partitions) {
      entry.initializing.insert(partition);
      commands.push_back(command_for(ShareStateOperation::initialize, context.group_id, id, partition));
      commands.back().state.state_epoch = state_epoch;
      commands.back().state.start_offset = start_offset;
    }
  }
  begin(context, recorded, std::move(topics));
  return commands;
}

std::vector<ShareStateCommand> StateChanges::remove(const Context& context, const std::set<Uuid>& topics) {
  StateTopics recorded = existing_topics(context);
  std::vector<ShareStateCommand> commands;
  std::set<Uuid> removed;
  for (auto& [id, entry] : recorded) {
    if (!topics.contains(id)) continue;
    removed.insert(id);
    entry = {entry.name, {}, {}, true};
    const TopicImage* const topic = context.image.topics.find(id);
    const std::size_t count =
        topic != nullptr ? topic->partitions.size() : find_deletion(context.image, id)->partitions.size();
    for (std::int32_t index = 0; std::cmp_less(index, count); ++index)
      commands.push_back(command_for(ShareStateOperation::remove, context.group_id, id, index));
  }
  begin(context, recorded, std::move(removed));
  return commands;
}

void StateChanges::begin(const Context& context, const StateTopics& recorded, std::set<Uuid> topics) {
  if (topics.empty()) return;
  if (recorded != context.group.state_topics)
    ShareGroupWriter(context.group_id, context.effects).state_partitions(recorded);
  std::string group_id(context.group_id);
  for (const Uuid& topic : topics) running_until_[group_id][topic] = context.now + retry_interval_;
  // If the records are not committed, no command is sent.
  context.effects.stored = [this, group_id = std::move(group_id), topics = std::move(topics)](
                               std::optional<ErrorCode> failure, Moment, Effects&) {
    if (!failure) return;
    for (const Uuid& topic : topics) cancel(group_id, topic);
  };
}

void StateChanges::end(std::string_view group_id, const ShareGroup& group,
                       const std::vector<ShareStateCommand>& commands, Effects& effects) {
  // A topic's change is repeated as a whole, so that all its partitions begin by the same rule.
  std::set<Uuid> failed;
  for (const ShareStateCommand& command : commands) {
    const bool was_replaced = command.state.state_epoch < group.epoch && is_replaced(command);
    if (!was_replaced) release(group_id, command.key.topic_id);
    if (was_replaced || command.result.error != ErrorCode::NONE) failed.insert(command.key.topic_id);
  }
  StateTopics recorded = group.state_topics;
  for (const ShareStateCommand& command : commands) {
    const auto found = recorded.find(command.key.topic_id);
    if (found == recorded.end() || failed.contains(found->first)) continue;
    StateTopic& topic = found->second;
    if (command.operation == ShareStateOperation::remove) {
      topic.is_deleting = false;
    } else if (topic.initializing.erase(command.key.partition) > 0) {
      topic.initialized.insert(command.key.partition);
    }
  }
  if (recorded != group.state_topics) ShareGroupWriter(group_id, effects).state_partitions(recorded);
}

void StateChanges::loaded(std::string_view group_id, const ShareGroup& group, Instant now) {
  for (const auto& [id, topic] : group.state_topics) {
    if (topic.is_deleting || !topic.initializing.empty())
      running_until_[std::string(group_id)][id] = now + retry_interval_;
  }
}

void StateChanges::forget(const std::string& group_id) {
  running_until_.erase(group_id);
  replaced_below_.erase(group_id);
}

// The epoch of a replacement is lost with its records, so the change before it is overdue again.
void StateChanges::cancel(const std::string& group_id, const Uuid& topic) {
  release(group_id, topic);
  const auto replaced = replaced_below_.find(group_id);
  if (replaced != replaced_below_.end() && replaced->second.contains(topic))
    running_until_[group_id][topic] = Instant();
}

void StateChanges::release(std::string_view group_id, const Uuid& topic) {
  const auto found = running_until_.find(group_id);
  if (found == running_until_.end()) return;
  found->second.erase(topic);
  if (found->second.empty()) running_until_.erase(found);
}

std::optional<Instant> StateChanges::running_until(std::string_view group_id, const Uuid& topic) const {
  const auto of_group = running_until_.find(group_id);
  if (of_group == running_until_.end()) return std::nullopt;
  const auto found = of_group->second.find(topic);
  return found != of_group->second.end() ? std::optional(found->second) : std::nullopt;
}

bool StateChanges::is_replaced(const ShareStateCommand& command) const {
  const auto of_group = replaced_below_.find(command.key.group_id);
  if (command.operation != ShareStateOperation::initialize || of_group == replaced_below_.end()) return false;
  const auto found = of_group->second.find(command.key.topic_id);
  return found != of_group->second.end() && command.state.state_epoch < found->second;
}

}  // namespace muir::server
