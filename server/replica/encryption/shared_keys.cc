#include "server/replica/encryption/shared_keys.h"

#include <algorithm>

#include "server/runtime/log.h"

namespace muir::server {

SharedKeys::SharedKeys(KeyBucket bucket, std::chrono::milliseconds refresh_interval, OnChange on_change)
    : bucket_(std::move(bucket)), refresh_interval_(refresh_interval), on_change_(std::move(on_change)) {
  threads_.reserve(kThreads);
  for (std::size_t i = 0; i < kThreads; ++i)
    threads_.emplace_back([this](const std::stop_token& stop) { exchange_until_stopped(stop); });
}

void SharedKeys::stop() {
  for (std::jthread& thread : threads_) thread.request_stop();
}

SharedKeys::Entry& SharedKeys::entry_of(const std::string& tenant) {
  return entries_.try_emplace(tenant, bucket_, tenant).first->second;
}

SharedKeys::State SharedKeys::state_of(const std::string& tenant) const {
  const Lock lock(mutex_);
  const auto found = entries_.find(tenant);
  return found == entries_.end() ? State() : found->second.state;
}

// The regular exchange comes shortly before the next refresh.  After a rotation of the transit key, most brokers then
// find the new key of the first one, and generate none of their own.
void SharedKeys::offer(const std::string& tenant, const WrappedKeys& keys) {
  const Lock lock(mutex_);
  Entry& entry = entry_of(tenant);
  const bool is_new = !entry.is_offered || entry.offered != keys;
  entry.is_offered = true;
  entry.offered = keys;
  entry.must_write = !std::ranges::includes(entry.state.stored, keys);
  if (is_new) entry.state.is_current = false;
  auto pause = refresh_interval_ - (refresh_interval_ / 10);
  if (!entry.state.is_current) pause = std::min(pause, kRetryInterval);
  advance(entry, is_new ? SteadyClock::now() : SteadyClock::now() + pause);
}

void SharedKeys::withdraw(const std::string& tenant) {
  const Lock lock(mutex_);
  Entry& entry = entry_of(tenant);
  entry.is_offered = false;
  advance(entry, SteadyClock::now());
}

bool SharedKeys::are_stored(const std::string& tenant) const {
  const Lock lock(mutex_);
  const auto found = entries_.find(tenant);
  return found != entries_.end() && found->second.is_offered && found->second.state.is_current;
}

void SharedKeys::refresh_soon(const std::string& tenant) {
  const Lock lock(mutex_);
  Entry& entry = entry_of(tenant);
  advance(entry, entry.exchanged_at + kRetryInterval);
}

void SharedKeys::remove_when_unused(const std::string& tenant) {
  const Lock lock(mutex_);
  Entry& entry = entry_of(tenant);
  entry.remove_until = SteadyClock::now() + kRemovalPatience;
  advance(entry, SteadyClock::now());
}

// Never postpones an exchange.
void SharedKeys::advance(Entry& entry, SteadyClock::time_point due_at) {
  due_.erase({entry.due_at, entry.tenant});
  entry.due_at = std::min(entry.due_at, due_at);
  if (entry.is_busy) return;
  due_.emplace(entry.due_at, entry.tenant);
  changed_.notify_all();
}

void SharedKeys::exchange_until_stopped(const std::stop_token& stop) {
  Lock lock(mutex_);
  while (changed_.wait(lock, stop, [this] { return !due_.empty(); }) && !stop.stop_requested()) {
    if (const auto first = due_.begin()->first; first > SteadyClock::now()) {
      changed_.wait_until(lock, stop, first, [&] { return !due_.empty() && due_.begin()->first < first; });
      continue;
    }
    const auto found = entries_.find(due_.extract(due_.begin()).value().second);
    Entry& entry = found->second;
    entry.due_at = kNotDue;
    entry.exchanged_at = SteadyClock::now();
    entry.is_busy = true;
    if (entry.is_offered) {
      exchange(lock, entry, stop);
    } else if (retire(lock, entry)) {
      entries_.erase(found);
      continue;
    }
    entry.is_busy = false;
    advance(entry, SteadyClock::now() + (2 * refresh_interval_));
  }
}

void SharedKeys::exchange(Lock& lock, Entry& entry, const std::stop_token& stop) {
  const WrappedKeys offered = entry.offered;
  const bool must_write = std::exchange(entry.must_write, false);
  lock.unlock();
  auto done = entry.objects.load();
  if (done && must_write) done = entry.objects.add(offered);
  State state{.stored = entry.objects.keys(), .failure = done ? "" : done.error().message};
  lock.lock();
  if (stop.stop_requested()) return;
  state.is_current =
      (done || entry.state.is_current) && entry.offered == offered && std::ranges::includes(state.stored, offered);
  if (!done) advance(entry, SteadyClock::now() + kRetryInterval);
  // The first failure stays, because each message may name another object or request.
  const bool has_failed_before = !entry.state.failure.empty();
  if (!done && has_failed_before) state.failure = entry.state.failure;
  if (std::exchange(entry.state, state) == state) return;
  lock.unlock();
  if (!done && !has_failed_before)
    log_warn("Failed to exchange encryption keys with the tiered store", field("tenant", entry.tenant),
             field("error", state.failure));
  on_change_(entry.tenant);
  lock.lock();
}

// Returns whether the entry has no work left.
bool SharedKeys::retire(Lock& lock, Entry& entry) {
  entry.state = {};
  if (entry.remove_until <= SteadyClock::now()) return true;
  lock.unlock();
  const auto removed = entry.objects.load() ? entry.objects.remove_if_unused() : storage::StoreResult<bool>(false);
  lock.lock();
  return removed && *removed && !entry.is_offered;
}

}  // namespace muir::server
