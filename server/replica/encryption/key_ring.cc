#include "server/replica/encryption/key_ring.h"

#include <algorithm>
#include <utility>

#include "server/runtime/log.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kCheckInterval{100};
constexpr std::chrono::seconds kLastUseWait{10};  // For reads and writes that have taken the key before it was dropped.

// Returns what an operator has to know about the key of a slot; empty if all is well.
std::string problem_of(const KeyReading& reading, const storage::KeySlot& slot) {
  if (!reading) return reading.error().message;
  const auto key = slot.get();
  return key ? "" : key.error().message();
}

}  // namespace

KeyRing::KeyRing(EncryptionSettings settings) : settings_(std::move(settings)) {
  readers_.reserve(kReaders);
  for (std::size_t i = 0; i < kReaders; ++i)
    readers_.emplace_back([this](const std::stop_token& stop) { read_until_stopped(stop); });
}

std::shared_ptr<storage::KeySlot> KeyRing::slot_of(const std::string& tenant) {
  Lock lock(mutex_);
  Entry& entry = entries_[tenant];
  if (auto slot = entry.slot.lock()) return slot;
  auto slot = std::make_shared<storage::KeySlot>(settings_.allows_old_plaintext);
  entry.slot = slot;
  entry.read_at.reset();
  changed_.notify_all();
  if (reads_in_progress_ < kReaders) changed_.wait_for(lock, kFirstReadWait, [&] { return entry.read_at.has_value(); });
  return slot;
}

void KeyRing::read_until_stopped(const std::stop_token& stop) {
  Lock lock(mutex_);
  while (!stop.stop_requested()) {
    auto due = entries_.end();
    if (changed_.wait_for(lock, stop, kCheckInterval, [&] { return (due = find_due()) != entries_.end(); }))
      read(lock, *due, OnFailure::keep_key, stop);
  }
}

// Returns the tenant that has waited longest.  Removes the tenants that have no log any more.
KeyRing::Entries::iterator KeyRing::find_due() {
  std::erase_if(entries_, [](const auto& one) { return !one.second.is_being_read && one.second.slot.expired(); });
  const auto now = SteadyClock::now();
  auto oldest = entries_.end();
  for (auto one = entries_.begin(); one != entries_.end(); ++one) {
    const Entry& entry = one->second;
    const auto slot = entry.slot.lock();
    if (!slot || entry.is_being_read) continue;
    if (entry.read_at && now < *entry.read_at + settings_.refresh_interval) {
      if (now < *entry.read_at + kRetryInterval || slot->get()) continue;
    }
    if (oldest == entries_.end() || entry.read_at < oldest->second.read_at) oldest = one;
  }
  return oldest;
}

void KeyRing::read(Lock& lock, Entries::value_type& tenant, OnFailure on_failure, const std::stop_token& stop) {
  Entry& entry = tenant.second;
  entry.is_being_read = true;
  ++reads_in_progress_;
  lock.unlock();
  const KeyReading reading = read_tenant_key(settings_, tenant.first, stop);
  lock.lock();
  --reads_in_progress_;
  entry.is_being_read = false;
  entry.read_at = SteadyClock::now();
  changed_.notify_all();
  const auto slot = entry.slot.lock();
  if (!slot || stop.stop_requested()) return;

  const storage::TenantKeyPtr key = reading ? *reading : nullptr;
  if (key && !slot->get(key->id())) {
    slot->exchange(key);
    entry.key = key;
    log_info("Loaded encryption key", field("tenant", tenant.first), field("key_id", key->id()));
  } else if (!key && (reading || on_failure == OnFailure::drop_key)) {
    if (slot->exchange(nullptr)) log_warn("Dropped encryption key", field("tenant", tenant.first));
  }
  const std::string problem = problem_of(reading, *slot);
  if (std::exchange(entry.problem, problem) == problem || problem.empty()) return;
  log_error("Failed to get encryption key", field("tenant", tenant.first), field("error", problem),
            field("partitions", slot->get() ? "available" : "unavailable"));
}

bool KeyRing::drop_deleted_key(const std::string& tenant, const std::stop_token& stop) {
  Lock lock(mutex_);
  // A read that began before the key was deleted must not bring it back.
  auto found = entries_.end();
  const auto is_idle = [&] {
    return (found = entries_.find(tenant)) == entries_.end() || !found->second.is_being_read;
  };
  if (!changed_.wait_for(lock, stop, 2 * settings_.command_timeout, is_idle)) return false;
  if (found == entries_.end()) return true;
  read(lock, *found, OnFailure::drop_key, stop);
  const auto key = found->second.key;
  if (const auto slot = found->second.slot.lock(); slot && slot->get().error() != storage::EncryptionErrc::key_missing)
    return false;
  const auto deadline = SteadyClock::now() + kLastUseWait;
  while (!key.expired() && !stop.stop_requested() && SteadyClock::now() < deadline)
    changed_.wait_for(lock, kCheckInterval);
  return key.expired();
}

}  // namespace muir::server
