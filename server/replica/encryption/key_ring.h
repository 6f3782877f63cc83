#pragma once

#include <chrono>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "server/replica/encryption/key_loader.h"
#include "server/replica/encryption/shared_keys.h"
#include "server/tenancy/tenant/key_statuses.h"
#include "storage/disk/posix_disk.h"

namespace muir::server {

// Keeps the key slots of a broker's encrypted tenants equal to the key sources, on threads of its own.  A key that the
// source no longer has is dropped.  While the source fails, the key in memory stays.  A tenant without an open log is
// followed for as long as it has a directory, so that a rotation includes stray partitions.
// Owner: the settings of the LogManager; it outlives the logs.  Any thread that may block can use it.
class KeyRing {
 public:
  static constexpr std::size_t kReaders = 4;  // So many keys are read at the same time.
  static constexpr std::chrono::milliseconds kRetryInterval{5000};
  static constexpr std::chrono::milliseconds kFirstReadWait{500};

  // Blocks while it lists `log_dirs`.
  KeyRing(EncryptionSettings settings, std::vector<std::string> log_dirs, std::shared_ptr<KeyStatuses> statuses,
          KeyBucket bucket = {});
  KeyRing(const KeyRing&) = delete;
  KeyRing& operator=(const KeyRing&) = delete;

  // Returns the slot of a tenant, which is served for as long as somebody holds it.  For a new slot it waits at most
  // kFirstReadWait for the key, and not at all if every reader is busy.
  std::shared_ptr<storage::KeySlot> slot_of(const std::string& tenant);

  // Reads a tenant's key now, and drops the one in memory unless the source gives it.  Returns whether this process has
  // no copy of the key any more.
  bool drop_deleted_key(const std::string& tenant, const std::stop_token& stop);

  // Returns null without tiered storage.
  SharedKeys* shared_keys() const { return shared_.get(); }

 private:
  using SteadyClock = std::chrono::steady_clock;
  struct Entry {
    Entry(const KeySources& sources, const std::string& name) : tenant(name), loader(sources, name) {}

    const std::string tenant;
    KeyLoader loader;       // Used without the lock, by the thread that has set is_being_read.
    std::string directory;  // The same.  A partition of the tenant that was seen last.
    std::weak_ptr<storage::KeySlot> slot;
    std::vector<std::weak_ptr<const storage::TenantKey>> keys;  // Those of the slot that may still be in memory.
    SteadyClock::time_point due_at;
    bool is_being_read = false;
    bool is_outdated = false;  // The shared keys have changed during that read.
    bool has_read = false;     // For the current slot.
    std::string problem;       // The last one that was logged.
  };
  using Lock = std::unique_lock<std::mutex>;
  enum class OnFailure : std::uint8_t { keep_key, drop_key };

  Entry& entry_of(const std::string& tenant);
  void schedule(Entry& entry, SteadyClock::time_point due_at);
  SteadyClock::time_point retry_time() const;
  void read_until_stopped(const std::stop_token& stop);
  // May remove the entry.
  void read(Lock& lock, Entry& entry, OnFailure on_failure, const std::stop_token& stop);
  LoadedKey load(Entry& entry, const storage::TenantKeyPtr& held, const std::stop_token& stop);
  void read_again(const std::string& tenant);
  bool may_have_directory(Entry& entry);
  static void install(Entry& entry, storage::KeySlot& slot, const storage::TenantKeyPtr& key);
  KeyStatus report(Entry& entry, const storage::KeySlot* slot, const LoadedKey& loaded);

  storage::PosixDisk disk_;
  const KeySources sources_;
  const std::shared_ptr<KeyStatuses> statuses_;
  std::mutex mutex_;  // Guards the following members, except the threads.
  std::condition_variable_any changed_;
  std::map<std::string, Entry> entries_;
  std::set<std::pair<SteadyClock::time_point, std::string>> due_;  // The entries that are not being read.
  std::size_t reads_in_progress_ = 0;
  std::unique_ptr<SharedKeys> shared_;  // It has its own lock.
  std::vector<std::jthread> readers_;
};

}  // namespace muir::server
