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
  if (is_new) {
    bytes_by_group_[entry->first.group] += bytes_of_timer(entry->first.group, entry->first.member);
  } else {
    by_time_.erase(entry->second);
  }
  entry->second = by_time_.insert(by_time_.end(), Deadline{at, &entry->first});
}

void GroupTimers::cancel(const Key& key) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return;
  const auto bytes = bytes_by_group_.find(key.group);
  bytes->second -= bytes_of_timer(key.group, key.member);
  if (bytes->second == 0) bytes_by_group_.erase(bytes);
  by_time_.erase(found->second);
  by_key_.erase(found);
}

std::optional<GroupTimers::Key> GroupTimers::take_due(Instant now) {
  if (by_time_.empty() || by_time_.begin()->at > now) return std::nullopt;
  Key key = *by_time_.begin()->key;
  cancel(key);
  return key;
}

std::size_t GroupTimers::bytes_of_timer(std::string_view group, std::string_view member) {
  constexpr std::size_t kNodeBytes = 320;
  return kNodeBytes + 2 * group.size() + 4 * member.size();
}

std::size_t GroupTimers::bytes_of(std::string_view group) const {
  const auto found = bytes_by_group_.find(group);
  return found == bytes_by_group_.end() ? 0 : found->second;
}

std::size_t GroupTimers::growth_by_session(std::string_view group, std::string_view member) const {
  return is_set({Kind::heartbeat, std::string(group), std::string(member)}) ? 0 : bytes_of_timer(group, member);
}

}  // namespace muir::server
