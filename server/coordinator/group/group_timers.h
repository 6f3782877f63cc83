#pragma once

#include <compare>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "wire/base/clock.h"

namespace muir::server {

// The deadlines of all groups of one coordinator.  Each key has at most one timer: setting it again moves the deadline.
// Moving a deadline behind all others, as a heartbeat does, takes constant time.
class GroupTimers {
 public:
  enum class Kind { heartbeat, join, sync };
  struct Key {
    Kind kind;
    std::string group;
    std::string member;  // Empty for a timer of the whole group.

    auto operator<=>(const Key&) const = default;
  };

  GroupTimers() = default;
  GroupTimers(GroupTimers&&) noexcept = default;
  GroupTimers& operator=(GroupTimers&&) noexcept = default;

  void set(Key key, Instant at);
  void cancel(const Key& key);

  std::optional<Instant> next() const {
    if (by_time_.empty()) return std::nullopt;
    return by_time_.begin()->at;
  }

  // Removes and returns the earliest timer that is due.
  std::optional<Key> take_due(Instant now);

  bool is_set(const Key& key) const { return by_key_.contains(key); }
  std::size_t size() const { return by_key_.size(); }

  // Returns an estimate of the memory of a timer, and of the other copies of its member's id.
  static std::size_t bytes_of_timer(std::string_view group, std::string_view member);
  // Returns the same for all timers of a group.
  std::size_t bytes_of(std::string_view group) const;
  // Returns by how much the session timer of this member would raise bytes_of().
  std::size_t growth_by_session(std::string_view group, std::string_view member) const;

 private:
  struct Deadline {
    Instant at;
    const Key* key;  // Points into by_key_.

    bool operator<(const Deadline& other) const { return at != other.at ? at < other.at : *key < *other.key; }
  };
  struct KeyHash {
    std::size_t operator()(const Key& key) const;
  };

  std::set<Deadline> by_time_;
  std::unordered_map<Key, std::set<Deadline>::iterator, KeyHash> by_key_;
  std::map<std::string, std::size_t, std::less<>> bytes_by_group_;
};

}  // namespace muir::server
