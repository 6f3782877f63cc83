#include "server/coordinator/group/group_timers.h"

#include <functional>

namespace muir::server {

std::size_t GroupTimers::KeyHash::operator()(const Key& key) const {
  constexpr std::size_t kFactor = 31;
  const std::hash<std::string> hash;
  return (hash(key.group) * kFactor + hash(key.member)) * kFactor + static_cast<std::size_t>(key.kind);
}

void GroupTimers::set(Key key, Instant at) {
  const auto [entry, is_new] = by_key_.try_emplace(std::move(key));
  if (!is_new) by_time_.erase(entry->second);
  entry->second = by_time_.insert(by_time_.end(), Deadline{at, &entry->first});
}

void GroupTimers::cancel(const Key& key) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return;
  by_time_.erase(found->second);
  by_key_.erase(found);
}

std::optional<GroupTimers::Key> GroupTimers::take_due(Instant now) {
  if (by_time_.empty() || by_time_.begin()->at > now) return std::nullopt;
  Key key = *by_time_.begin()->key;
  cancel(key);
  return key;
}

}  // namespace muir::server
