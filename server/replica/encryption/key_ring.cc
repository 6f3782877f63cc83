#include "server/replica/encryption/key_ring.h"

#include <algorithm>

#include "server/runtime/log.h"
#include "server/runtime/troubles.h"
#include "server/tenancy/tenant/tenant_settings.h"
#include "storage/log/files/meta_properties.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kKeyCheckInterval{100};
constexpr std::chrono::seconds kLastUseWait{10};  // For reads and writes that have taken the key before it was dropped.
constexpr std::chrono::steady_clock::time_point kAtOnce{};

struct TenantDirectories {
  std::map<std::string, std::string> by_tenant;  // One partition directory of each encrypted tenant, in any state.
  bool is_complete = true;                       // Every log directory was there.
};

TenantDirectories find_tenant_directories(const KeySources& sources) {
  TenantDirectories found;
  for (const std::string& log_dir : sources.log_dirs) {
    const auto names = sources.disk.list(log_dir).get();
    if (!names || std::ranges::count(*names, storage::kMetaPropertiesFile) == 0) found.is_complete = false;
    if (!names) continue;
    for (const std::string& name : *names) {
      const std::string tenant(encrypted_tenant_of(name));
      if (!tenant.empty()) found.by_tenant[tenant].assign(log_dir).append("/").append(name);
    }
  }
  return found;
}

void set_key_trouble(const std::string& tenant, Job job, std::string_view error) {
  for (const Job one : {Job::encryption_key, Job::key_source, Job::key_rotation})
    troubles().set(one, tenant, one == job ? error : "");
}

}  // namespace

KeyRing::KeyRing(EncryptionSettings settings, std::vector<std::string> log_dirs, std::shared_ptr<KeyStatuses> statuses,
                 KeyBucket bucket)
    : sources_{std::move(settings), disk_, std::move(log_dirs)}, statuses_(std::move(statuses)) {
  const TenantDirectories found = find_tenant_directories(sources_);
  for (const auto& [tenant, directory] : found.by_tenant) {
    Entry& entry = entry_of(tenant);
    entry.directory = directory;
    schedule(entry, retry_time());
    statuses_->set(tenant, {.sufficient_key = "unknown"});
  }
  if (bucket.objects) {
    shared_ = std::make_unique<SharedKeys>(std::move(bucket), sources_.settings.refresh_interval,
                                           [this](const std::string& tenant) { read_again(tenant); });
  }
  readers_.reserve(kReaders);
  for (std::size_t i = 0; i < kReaders; ++i)
    readers_.emplace_back([this](const std::stop_token& stop) { read_until_stopped(stop); });
}

KeyRing::Entry& KeyRing::entry_of(const std::string& tenant) {
  return entries_.try_emplace(tenant, sources_, tenant).first->second;
}

// An entry that is being read is scheduled when that has ended.
void KeyRing::schedule(Entry& entry, SteadyClock::time_point due_at) {
  if (entry.is_being_read) return;
  due_.erase({std::exchange(entry.due_at, due_at), entry.tenant});
  due_.emplace(due_at, entry.tenant);
  changed_.notify_all();
}

KeyRing::SteadyClock::time_point KeyRing::retry_time() const {
  return SteadyClock::now() + std::min(sources_.settings.refresh_interval, kRetryInterval);
}

std::shared_ptr<storage::KeySlot> KeyRing::slot_of(const std::string& tenant) {
  Lock lock(mutex_);
  Entry& entry = entry_of(tenant);
  if (auto slot = entry.slot.lock()) return slot;
  const auto on_wrong_key = [this, &entry] {
    const Lock guard(mutex_);
    schedule(entry, kAtOnce);
  };
  const auto on_unknown_remote_key = [this, &entry] {
    if (shared_) shared_->refresh_soon(entry.tenant);
  };
  auto slot =
      std::make_shared<storage::KeySlot>(sources_.settings.allows_old_plaintext, on_wrong_key, on_unknown_remote_key);
  entry.slot = slot;
  entry.has_read = false;
  schedule(entry, kAtOnce);
  if (reads_in_progress_ < kReaders) changed_.wait_for(lock, kFirstReadWait, [&] { return entry.has_read; });
  return slot;
}

void KeyRing::read_until_stopped(const std::stop_token& stop) {
  Lock lock(mutex_);
  while (changed_.wait(lock, stop, [this] { return !due_.empty(); }) && !stop.stop_requested()) {
    const auto due_at = due_.begin()->first;
    if (due_at <= SteadyClock::now())
      read(lock, entries_.at(due_.begin()->second), OnFailure::keep_key, stop);
    else
      changed_.wait_until(lock, stop, due_at, [&] { return !due_.empty() && due_.begin()->first < due_at; });
  }
}

bool KeyRing::may_have_directory(Entry& entry) {
  if (const auto status = disk_.status(entry.directory).get(); status && *status) return true;
  TenantDirectories found = find_tenant_directories(sources_);
  entry.directory = found.by_tenant[entry.tenant];
  return !entry.directory.empty() || !found.is_complete;
}

void KeyRing::read_again(const std::string& tenant) {
  const Lock lock(mutex_);
  const auto found = entries_.find(tenant);
  if (found == entries_.end()) return;
  found->second.is_outdated = true;
  schedule(found->second, kAtOnce);
}

// With tiered storage, a key is sufficient only if it unwraps the keys in the store, and the store has the result.
LoadedKey KeyRing::load(Entry& entry, const storage::TenantKeyPtr& held, const std::stop_token& stop) {
  if (!shared_) return entry.loader.load(held, stop);
  const WrappedKeys stored = shared_->state_of(entry.tenant).stored;
  LoadedKey loaded = entry.loader.load(held, stop, stored);
  const WrappedKeys own = entry.loader.wrapped_keys();
  shared_->offer(entry.tenant, own);
  const SharedKeys::State state = shared_->state_of(entry.tenant);
  if (own.empty() || (state.is_current && state.stored == stored)) return loaded;
  loaded.name.clear();
  if (loaded.rotation_failure.empty()) loaded.rotation_failure = state.failure;
  return loaded;
}

void KeyRing::read(Lock& lock, Entry& entry, OnFailure on_failure, const std::stop_token& stop) {
  const auto slot = entry.slot.lock();
  due_.erase({entry.due_at, entry.tenant});
  entry.is_being_read = true;
  entry.is_outdated = false;
  ++reads_in_progress_;
  lock.unlock();
  const bool is_needed = slot || may_have_directory(entry);
  if (!is_needed) entry.loader.remove_files();
  if (!is_needed && shared_) shared_->withdraw(entry.tenant);
  const LoadedKey loaded = is_needed ? load(entry, slot ? slot->current() : nullptr, stop) : LoadedKey();
  lock.lock();
  --reads_in_progress_;
  entry.is_being_read = false;
  changed_.notify_all();
  if (stop.stop_requested() || slot != entry.slot.lock()) return schedule(entry, kAtOnce);
  if (!is_needed) {
    statuses_->set(entry.tenant, {});
    set_key_trouble(entry.tenant, Job::encryption_key, "");
    entries_.erase(entries_.find(entry.tenant));
    return;
  }
  entry.has_read = true;
  if (slot && (loaded.key || loaded.source_failure.empty() || on_failure == OnFailure::drop_key))
    install(entry, *slot, loaded.key);
  const KeyStatus status = report(entry, slot.get(), loaded);
  if (entry.is_outdated) return schedule(entry, kAtOnce);
  const bool is_urgent = status.is_unavailable() || status.is_rotation_unfinished;
  schedule(entry, is_urgent ? retry_time() : SteadyClock::now() + sources_.settings.refresh_interval);
}

void KeyRing::install(Entry& entry, storage::KeySlot& slot, const storage::TenantKeyPtr& key) {
  const storage::TenantKeyPtr held = slot.current();
  if (held == key || (held && key && held->has_same_keys(*key))) return;
  slot.exchange(key);
  if (!key) return log_warn("Dropped encryption key", field("tenant", entry.tenant));
  std::erase_if(entry.keys, [](const auto& earlier) { return earlier.expired(); });
  entry.keys.emplace_back(key);
  log_info("Loaded encryption key", field("tenant", entry.tenant), field("key_id", key->id()));
}

KeyStatus KeyRing::report(Entry& entry, const storage::KeySlot* slot, const LoadedKey& loaded) {
  const Error error = slot == nullptr ? Error() : slot->check().error();
  KeyStatus status{.is_rotation_unfinished = !loaded.rotation_failure.empty(),
                   .sufficient_key = error || loaded.name.empty() ? "unknown" : loaded.name};
  if (error)
    status.problem =
        error == storage::EncryptionErrc::wrong_key ? KeyStatus::Problem::wrong : KeyStatus::Problem::missing;
  else if (slot != nullptr && !loaded.key && !loaded.source_failure.empty())
    status.problem = KeyStatus::Problem::source_fails;
  statuses_->set(entry.tenant, status);

  const std::string failure = error && loaded.source_failure.empty() ? error.message() : loaded.source_failure;
  const std::string& problem = failure.empty() ? loaded.rotation_failure : failure;
  const Job job = status.problem == KeyStatus::Problem::source_fails ? Job::key_source : Job::key_rotation;
  set_key_trouble(entry.tenant, error ? Job::encryption_key : job, slot == nullptr ? "" : problem);
  if (std::exchange(entry.problem, problem) == problem || problem.empty()) return status;
  log_error(failure.empty() ? "Failed to rotate encryption key" : "Failed to get encryption key",
            field("tenant", entry.tenant), field("error", problem),
            field("partitions", error ? "unavailable" : "available"));
  return status;
}

bool KeyRing::drop_deleted_key(const std::string& tenant, const std::stop_token& stop) {
  Lock lock(mutex_);
  // A read that began before the key was deleted must not bring it back.
  auto found = entries_.end();
  const auto is_idle = [&] {
    return (found = entries_.find(tenant)) == entries_.end() || !found->second.is_being_read;
  };
  if (!changed_.wait_for(lock, stop, 2 * sources_.settings.command_timeout, is_idle)) return false;
  if (found == entries_.end()) return true;
  const auto keys = found->second.keys;
  const auto slot = found->second.slot.lock();
  read(lock, found->second, OnFailure::drop_key, stop);
  if (slot && slot->current()) return false;
  const auto is_dropped = [&] { return std::ranges::all_of(keys, [](const auto& key) { return key.expired(); }); };
  const auto deadline = SteadyClock::now() + kLastUseWait;
  while (!is_dropped() && !stop.stop_requested() && SteadyClock::now() < deadline)
    changed_.wait_for(lock, kKeyCheckInterval);
  return is_dropped();
}

}  // namespace muir::server
