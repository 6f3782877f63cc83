#include "server/coordinator/group/deleted_topics.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <set>
#include <tuple>

namespace muir::server {
namespace {

constexpr std::chrono::seconds kRetryInterval{1};

// The place of a deletion until a new topic of that name gets its first commit.
constexpr Offset kAfterAllRecords{std::numeric_limits<std::int64_t>::max()};

// Calls `visit(group, topic, partitions)` for the committed offsets and for those of each open transaction.
template <class Visit>
void for_each_topic(const CommittedOffsets& offsets, const Visit& visit) {
  for (const OffsetTable* const table : offsets.tables()) {
    for (const auto& [group, topics] : table->groups()) {
      for (const auto& [topic, partitions] : topics) visit(group, topic, partitions);
    }
  }
}

}  // namespace

bool DeletedTopics::IsStale::operator()(const CommittedOffset& offset) const {
  if (offset.topic_id.is_zero()) return offset.record_offset < deleted_at;
  return current_id && *current_id != offset.topic_id;
}

void DeletedTopics::add(std::string_view name, Instant now) {
  deleted_at_.insert_or_assign(std::string(name), kAfterAllRecords);
  if (!next_removal_) next_removal_ = now;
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
  for_each_topic(offsets, check);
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

void DeletedTopics::remove_stale(const CommittedOffsets& offsets, Instant now, Effects& effects) {
  using Key = std::tuple<std::string_view, std::string_view, std::int32_t>;
  std::set<Key> stale, current;
  const auto sort = [&](const std::string& group, const std::string& topic, const OffsetTable::Partitions& partitions) {
    if (!deleted_at_.contains(topic)) return;
    const IsStale is_stale = test_of(topic);
    for (const auto& [index, offset] : partitions) (is_stale(offset) ? stale : current).emplace(group, topic, index);
  };
  for_each_topic(offsets, sort);
  effects.is_atomic = false;
  std::set<std::string_view> unfinished;
  for (const Key& key : stale) {
    const auto& [group, topic, partition] = key;
    unfinished.insert(topic);
    // A tombstone removes the committed offset and the pending ones, so it waits for the end of their transactions.
    if (!current.contains(key)) effects.records.push_back(offset_commit_tombstone(group, topic, partition));
  }
  std::erase_if(deleted_at_, [&unfinished](const auto& deleted) { return !unfinished.contains(deleted.first); });
  next_removal_.reset();
  if (!deleted_at_.empty()) next_removal_ = now + kRetryInterval;
}

}  // namespace muir::server
