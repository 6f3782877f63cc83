#include "server/client/admin/group_progress.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/client/admin/whole_view.h"
#include "server/client/status/judging.h"
#include "wire/base/clock.h"

namespace muir::server::operations {
namespace {

void add_other_partitions(const ClusterLayout& layout, GroupState& group) {
  for (const GroupState::Member& member : group.members)
    for (const PartitionKey& key : member.assignment) group.positions.try_emplace(key);
  for (const std::string& name : group.topics())
    if (const auto topic = layout.topic(name))
      for (const auto& [index, partition] : (*topic)->partitions) group.positions.try_emplace({name, index});
}

}  // namespace

OperationResult<GroupProgress> GroupProgress::read(ClusterConnection& cluster, const std::vector<GroupState*>& groups,
                                                   std::int64_t lag_seconds_max) {
  std::set<std::string> names;
  for (const GroupState* const group : groups) names.merge(group->topics());
  const auto layout = read_layout(cluster, std::vector(names.begin(), names.end()));
  if (!layout) return layout.error();
  GroupProgress progress(lag_seconds_max);
  std::vector<PartitionKey> keys;
  for (const auto& [name, topic] : layout->topics) {
    if (const auto found = layout->topic(name); !found) progress.errors_.push_back(found.error());
    if (topic.error_code == wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED) progress.hidden_topics_.insert(name);
    for (const auto& [index, partition] : topic.partitions) keys.emplace_back(name, index);
  }
  progress.ends_ = read_offsets(cluster, *layout, keys, kLatestTimestamp);
  // A leader that does not respond causes only one wait.
  std::erase_if(keys, [&progress](const PartitionKey& key) { return progress.ends_.of(key) < 0; });
  progress.starts_ = read_offsets(cluster, *layout, keys, kEarliestTimestamp);
  for (const PartitionOffsets* const offsets : {&progress.ends_, &progress.starts_})
    std::ranges::copy(offsets->errors, std::back_inserter(progress.errors_));
  for (GroupState* const group : groups) add_other_partitions(*layout, *group);
  progress.read_ages(cluster, *layout, groups);
  // A coordinator silently leaves out the offsets of hidden topics.  Only an assignment shows that there are some.
  if (std::ranges::any_of(groups, [](const GroupState* group) { return group->members.empty(); }))
    progress.may_lack_topics_ = !check_sees_all_topics(cluster);
  return progress;
}

void GroupProgress::read_ages(ClusterConnection& cluster, const ClusterLayout& layout,
                              const std::vector<GroupState*>& groups) {
  for (const GroupState* const group : groups)
    for (const auto& [key, position] : group->positions)
      if (starts_.of(key) >= 0) ages_.add_reader(key, std::max(position.offset, starts_.of(key)), ends_.of(key));
  const std::int64_t now_ms = system_clock().wall_ms();
  for (auto keys = ages_.pending(); !keys.empty(); keys = ages_.pending()) {
    const PartitionOffsets found = read_offsets(cluster, layout, keys, now_ms - 1000 * ages_.round_seconds());
    std::ranges::copy(found.errors, std::back_inserter(errors_));
    ages_.take(found.offsets);
  }
}

GroupProgress::Progress GroupProgress::progress_of(const GroupState& group, const PartitionKey& key) const {
  const GroupState::Position& position = group.positions.at(key);
  const std::int64_t start = starts_.of(key), end = ends_.of(key), first_unread = std::max(position.offset, start);
  const char* const why = hidden_topics_.contains(key.first) ? "This user may not describe the topic."
                                                             : "A leader has not told its offsets.";
  Figure lag = Figure::exact_or_unknown(start < 0 ? -1 : std::max<std::int64_t>(end - first_unread, 0), why);
  // A share group without a start offset will usually begin at the end.
  if (position.lag >= 0 || (group.is_share_group() && position.offset < 0 && lag.value() > 0))
    lag = Figure::exact_or_unknown(position.lag, "The group has not chosen where it begins.");
  const bool has_age = lag.value() > 0 && start >= 0;
  const Figure ageless = lag.value() > 0 ? Figure::exact_or_unknown(-1, why) : lag;
  const Figure old_offsets = has_age ? ages_.offsets_older_than(key, first_unread, kBehindSeconds) : ageless;
  return {lag, has_age ? ages_.seconds_of(key, first_unread) : ageless,
          judge_reading({!group.members.empty(), position.offset >= 0, lag, old_offsets})};
}

void GroupProgress::Progress::add_to(boost::json::object& row) const {
  lag.add_to(row, "lag");
  seconds.add_to(row, "lag_seconds");
  row["status"] = status.to_json();
}

void GroupProgress::add_partition_figures(const GroupState& group, const PartitionKey& key,
                                          boost::json::object& row) const {
  progress_of(group, key).add_to(row);
}

void GroupProgress::add_figures(const GroupState& group, boost::json::object& row) const {
  Progress total;
  const auto add = [&total](const Progress& part) {
    if (total.lag.value() == 0 && total.status.level == part.status.level) total.status = part.status;
    total.status.worsen(part.status);
    total.lag += part.lag;
    total.seconds.raise_to(part.seconds);
  };
  const auto add_unknown = [&add](std::string_view why) {
    const Figure unknown = Figure::exact_or_unknown(-1, why);
    add({unknown, unknown, judge_reading({.lag = unknown})});
  };
  if (!group.exists()) add_unknown("The coordinator has not described the group.");
  if (may_lack_topics_ && group.members.empty()) add_unknown("Topics of the group may be hidden from this user.");
  for (const auto& [key, position] : group.positions) {
    Progress part = progress_of(group, key);
    if (part.status.level < total.status.level && !group.members.empty() && !part.status.reason.empty())
      part.status.reason = fmt::format("In {}-{}: {}", key.first, key.second, part.status.reason);
    add(part);
  }
  total.status = judge_group(group.state, !group.members.empty(), total.status);
  total.add_to(row);
  row["is_partial"] = !total.lag.is_exact();
}

}  // namespace muir::server::operations
