#include "server/coordinator/group/deleted_topics.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <set>
#include <tuple>
#include <vector>

namespace muir::server {
namespace {

constexpr std::chrono::seconds kRetryInterval{1};

// The place of a deletion until a new topic of that name gets its first commit.
constexpr Offset kAfterAllRecords{std::numeric_limits<std::int64_t>::max()};

using DeletedAt = std::map<std::string, Offset, std::less<>>;

struct GroupRange {
  std::string first;
  std::optional<std::string> end;
};

// Calls `visit(group, topic, partitions)` for the committed offsets and for those of each open transaction.
template <class Visit>
void for_each_topic(const CommittedOffsets& offsets, const GroupRange& range, const Visit& visit) {
  for (const OffsetTable* const table : offsets.tables()) {
    const auto end = range.end ? table->groups().lower_bound(*range.end) : table->groups().end();
    for (auto group = table->groups().lower_bound(range.first); group != end; ++group) {
      for (const auto& [topic, partitions] : group->second) visit(group->first, topic, partitions);
    }
  }
}

GroupRange range_of_step(const OffsetTable::Groups& groups, const std::string& first, const DeletedAt& deleted_at) {
  constexpr std::size_t kVisitsMax = 2048;
  std::size_t visits = 0;
  for (auto group = groups.lower_bound(first); group != groups.end(); ++group) {
    if (visits >= kVisitsMax) return {first, group->first};
    for (const auto& [topic, partitions] : group->second) visits += deleted_at.contains(topic) ? partitions.size() : 1;
  }
  return {first, std::nullopt};
}

using OffsetKey = std::tuple<std::string_view, std::string_view, std::int32_t>;  // Group, topic and partition.

// A key is in both sets if a transaction has a pending offset for it.
struct FoundOffsets {
  std::set<OffsetKey> stale, current;
};

// Returns the offsets that are stored under the names in `deleted_at`.
FoundOffsets find_offsets(const CommittedOffsets& offsets, const GroupRange& range, const DeletedAt& deleted_at,
                          const DeletedTopics& topics) {
  FoundOffsets found;
  const auto add = [&](const std::string& group, const std::string& topic, const OffsetTable::Partitions& partitions) {
    if (!deleted_at.contains(topic)) return;
    const DeletedTopics::IsStale is_stale = topics.test_of(topic);
    for (auto [index, offset] : partitions) {
      const std::string place = is_stale(offset) && topics.place_of ? topics.place_of(topic, offset) : "";
      if (place == topic) continue;
      (is_stale(offset) ? found.stale : found.current).emplace(group, topic, index);
      // The transaction decides which offset is kept.
      if (!place.empty() && (offsets.is_pending(group, topic, index) || offsets.is_pending(group, place, index)))
        found.current.emplace(group, topic, index);
    }
  };
  for_each_topic(offsets, range, add);
  return found;
}

}  // namespace

bool DeletedTopics::IsStale::operator()(const CommittedOffset& offset) const {
  if (offset.topic_id.is_zero()) return offset.record_offset < deleted_at;
  return current_id && *current_id != offset.topic_id;
}

void DeletedTopics::add(std::string_view name, Instant now) {
  deleted_at_.insert_or_assign(std::string(name), kAfterAllRecords);
  finished_.erase(std::string(name));
  next_removal_ = now;
}

void DeletedTopics::loaded(const CommittedOffsets& offsets, Instant now) {
  if (!topic_id_of_) return;
  const auto check = [&](const std::string&, const std::string& topic, const OffsetTable::Partitions& partitions) {
    const IsStale is_stale = test_of(topic);
    if (is_stale.current_id->is_zero()) {
      add(topic, now);
    } else if (std::ranges::any_of(partitions, is_stale, &OffsetTable::Partitions::value_type::second)) {
      deleted_at_.try_emplace(topic, Offset{0});
      next_removal_ = now;
    }
  };
  for_each_topic(offsets, {}, check);
}

bool DeletedTopics::admit_commit(std::string_view name, const Uuid& id, Offset log_end) {
  if (topic_id_of_ && !id.is_zero() && topic_id_of_(name) != id) return false;
  const auto deleted = deleted_at_.find(name);
  if (deleted != deleted_at_.end()) deleted->second = std::min(deleted->second, log_end);
  return true;
}

DeletedTopics::IsStale DeletedTopics::test_of(std::string_view name) const {
  const auto deleted = deleted_at_.find(name);
  IsStale test{std::nullopt, deleted != deleted_at_.end() ? deleted->second : Offset{0}};
  if (topic_id_of_) test.current_id = topic_id_of_(name);
  return test;
}

void DeletedTopics::save(const CommittedOffsets& offsets, std::string_view group, std::string_view topic,
                         std::int32_t partition, Effects& effects) const {
  if (!place_of || !deleted_at_.contains(topic)) return;
  const CommittedOffset* const stored = offsets.stable().find(group, topic, partition);
  if (stored == nullptr || !test_of(topic)(*stored)) return;
  CommittedOffset offset = *stored;
  const std::string place = place_of(topic, offset);
  if (place.empty() || place == topic) return;
  const CommittedOffset* const there = offsets.stable().find(group, place, partition);
  if (there != nullptr && there->record_offset > stored->record_offset && !test_of(place)(*there)) return;
  effects.records.push_back(offset_commit_record(group, place, partition, to_commit_value(offset)));
}

DeletedTopics::Kept DeletedTopics::find_kept(const CommittedOffsets& offsets, std::string_view group,
                                             const IsStale& topic, std::int32_t partition) const {
  const std::string former = former_name_of && topic.current_id ? former_name_of(*topic.current_id) : "";
  if (former.empty()) return {};
  Kept kept{offsets.stable().find(group, kept_name(*topic.current_id), partition)};
  for (const OffsetTable* const table : offsets.tables()) {
    const CommittedOffset* const found = table->find(group, former, partition);
    if (found == nullptr || !test_of(former)(*found)) continue;
    CommittedOffset identified = *found;
    if (place_of(former, identified).empty() || identified.topic_id != *topic.current_id) continue;
    if (table == &offsets.stable()) kept.offset = found;
    kept.is_pending |= table != &offsets.stable();
  }
  return kept;
}

void DeletedTopics::remove_stale(const CommittedOffsets& offsets, Instant now, Effects& effects) {
  if (first_group_.empty())
    for (const auto& [name, offset] : deleted_at_) finished_.insert(name);
  const GroupRange range = range_of_step(offsets.stable().groups(), first_group_, deleted_at_);
  const FoundOffsets found = find_offsets(offsets, range, deleted_at_, *this);
  effects.is_atomic = false;
  for (const OffsetKey& key : found.stale) {
    const auto& [group, topic, partition] = key;
    // A tombstone removes the committed offset and the pending ones, so it waits for the end of their transactions.
    if (found.current.contains(key)) continue;
    save(offsets, group, topic, partition, effects);
    effects.records.push_back(offset_commit_tombstone(group, topic, partition));
  }
  next_removal_ = now + kRetryInterval;
  // Until the tombstones are committed, a read of the committed records still finds the offsets.
  effects.stored = [this, &offsets, range, step = steps_, finished = finished_](std::optional<wire::ErrorCode> failure,
                                                                                Moment time, Effects&) {
    if (failure || step != steps_ || range.first != first_group_) return;
    std::erase_if(finished_, [&finished](const std::string& name) { return !finished.contains(name); });
    const FoundOffsets left = find_offsets(offsets, range, deleted_at_, *this);
    for (const auto& [group, topic, partition] : left.stale) finished_.erase(std::string(topic));
    end_step(range.end, time.instant);
  };
}

void DeletedTopics::end_step(const std::optional<std::string>& next_group, Instant now) {
  constexpr std::chrono::milliseconds kStepInterval{1};
  ++steps_;
  first_group_ = next_group.value_or("");
  if (next_group) {
    next_removal_ = now + kStepInterval;
    return;
  }
  for (const std::string& name : std::exchange(finished_, {})) deleted_at_.erase(name);
  if (deleted_at_.empty()) next_removal_.reset();
}

}  // namespace muir::server
