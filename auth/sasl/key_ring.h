#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string_view>
#include <utility>

#include "auth/sasl/json_web_keys.h"
#include "wire/base/clock.h"
#include "wire/base/locked_pointer.h"

namespace muir::auth {

// The keys of an issuer as far as we have them, and when to fetch them again.  Read from every shard; one fetches at a
// time, whoever begin_fetch() lets.
class KeyRing {
 public:
  struct Intervals {
    std::chrono::milliseconds refresh{};    // Keys that old are fetched again.
    std::chrono::milliseconds retry_min{};  // After a failure, or for a key that nobody has: not more often than this.
  };

  explicit KeyRing(Intervals intervals) : intervals_(intervals) {}

  // Null until the first fetch.
  std::shared_ptr<const JsonWebKeys> keys() const { return keys_.load(); }

  // Whether the caller shall fetch now, for a token with this key id, and then call end_fetch().
  bool begin_fetch(std::string_view key_id, Instant now) {
    const auto have = keys();
    const bool is_unknown = have != nullptr && !key_id.empty() && !have->has(key_id);
    if (have != nullptr && !is_unknown && now - fetched_at_.load() < intervals_.refresh) return false;
    const Instant due = is_unknown && !has_failed() ? next_search_at() : tried_at_.load() + intervals_.retry_min;
    if (now < due || is_fetching_.exchange(true)) return false;
    tried_at_.store(now);
    if (is_unknown) searched_at_.store(now);
    return true;
  }

  bool is_fetching() const { return is_fetching_.load(); }
  bool has_failed() const { return has_failed_.load(); }  // The last fetch that has ended.

  // Returns whether keys() come from a fetch that began at `time` or later.
  bool has_fetched_since(Instant time) const { return fetched_at_.load() >= time; }

  // Returns when an unknown key id may cause the next fetch, unless the last one has failed.
  Instant next_search_at() const { return searched_at_.load() + intervals_.retry_min; }

  // What came, or null: then the old ones stay.
  void end_fetch(std::shared_ptr<const JsonWebKeys> keys) {
    has_failed_.store(keys == nullptr);
    if (keys != nullptr) {
      keys_.store(std::move(keys));
      fetched_at_.store(tried_at_.load());
    }
    is_fetching_.store(false);
  }

 private:
  const Intervals intervals_;
  LockedPointer<JsonWebKeys> keys_;
  std::atomic<Instant> fetched_at_{Instant()};
  std::atomic<Instant> tried_at_{Instant() - std::chrono::hours(24)};
  std::atomic<Instant> searched_at_{tried_at_.load()};
  std::atomic<bool> is_fetching_{false};
  std::atomic<bool> has_failed_{false};
};

}  // namespace muir::auth
