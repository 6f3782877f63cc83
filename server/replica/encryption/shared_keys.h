#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "server/replica/encryption/key_objects.h"

namespace muir::server {

// Exchanges wrapped keys with the other brokers through the tiered store, on threads of its own (ADR 131).
// Owner: the KeyRing.  Any thread may use it; no call waits for the store.
class SharedKeys {
 public:
  static constexpr std::size_t kThreads = 2;
  static constexpr std::chrono::milliseconds kRetryInterval{2000};
  static constexpr std::chrono::hours kRemovalPatience{48};

  // The result of the last exchange for one tenant.
  struct State {
    WrappedKeys stored;
    bool is_current = false;  // The store was read after the last change of this broker's keys, and has them.
    std::string failure;

    bool operator==(const State&) const = default;
  };

  // `on_change` is called without a lock after an exchange that has changed a State.
  using OnChange = std::function<void(const std::string& tenant)>;
  SharedKeys(KeyBucket bucket, std::chrono::milliseconds refresh_interval, OnChange on_change);
  SharedKeys(const SharedKeys&) = delete;
  SharedKeys& operator=(const SharedKeys&) = delete;
  ~SharedKeys() { bucket_.objects->cancel(); }

  // Ends all exchanges.  Call it before the store is closed, so that this is not logged as a failure.
  void stop();

  State state_of(const std::string& tenant) const;

  // Sets the wrapped keys that this broker has.  Call it at each refresh, before a record is written with a new key.
  void offer(const std::string& tenant, const WrappedKeys& keys);
  // Ends the exchanges for a tenant that has no partition here any more.
  void withdraw(const std::string& tenant);

  // Returns whether the store has all wrapped keys that the tenant's local segments need.
  bool are_stored(const std::string& tenant) const;

  // Reads the store again, at most once in kRetryInterval.
  void refresh_soon(const std::string& tenant);

  // Removes the keys of a deleted tenant from the store after its last segment, if that is within kRemovalPatience.
  void remove_when_unused(const std::string& tenant);

 private:
  using SteadyClock = std::chrono::steady_clock;
  using Lock = std::unique_lock<std::mutex>;
  static constexpr SteadyClock::time_point kNotDue = SteadyClock::time_point::max();

  struct Entry {
    Entry(const KeyBucket& bucket, const std::string& name) : tenant(name), objects(bucket, name) {}

    const std::string tenant;
    KeyObjects objects;  // Used without the lock, by the thread that has set is_busy.
    State state;
    WrappedKeys offered;
    bool is_offered = false;
    bool must_write = false;  // Only an offer sets it, so that removed keys come back only if they are needed.
    bool is_busy = false;
    SteadyClock::time_point due_at = kNotDue;
    SteadyClock::time_point exchanged_at{};
    SteadyClock::time_point remove_until{};
  };

  Entry& entry_of(const std::string& tenant);
  void advance(Entry& entry, SteadyClock::time_point due_at);
  void exchange_until_stopped(const std::stop_token& stop);
  void exchange(Lock& lock, Entry& entry, const std::stop_token& stop);
  bool retire(Lock& lock, Entry& entry);

  const KeyBucket bucket_;
  const std::chrono::milliseconds refresh_interval_;
  const OnChange on_change_;
  mutable std::mutex mutex_;  // Guards the following members, except the threads.
  std::condition_variable_any changed_;
  std::map<std::string, Entry> entries_;
  std::set<std::pair<SteadyClock::time_point, std::string>> due_;  // Has no busy entry.
  std::vector<std::jthread> threads_;
};

}  // namespace muir::server
