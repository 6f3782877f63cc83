#pragma once

#include <chrono>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "server/replica/encryption/key_source.h"

namespace muir::server {

// Keeps the key slots of a broker's encrypted tenants equal to the key source, on threads of its own.  A key that the
// source no longer has is dropped.  While the source fails, the key in memory stays.
// Owner: the settings of the LogManager.  Any thread that may block can use it.
class KeyRing {
 public:
  static constexpr std::size_t kReaders = 4;  // So many keys are read at the same time.
  static constexpr std::chrono::milliseconds kRetryInterval{5000};
  static constexpr std::chrono::milliseconds kFirstReadWait{500};

  explicit KeyRing(EncryptionSettings settings);
  KeyRing(const KeyRing&) = delete;
  KeyRing& operator=(const KeyRing&) = delete;

  // Returns the slot of a tenant, which is served for as long as somebody holds it.  For a new slot it waits at most
  // kFirstReadWait for the key, and not at all if every reader is busy.
  std::shared_ptr<storage::KeySlot> slot_of(const std::string& tenant);

  // Reads a tenant's key now, and drops the one in memory unless the source gives it.  Returns whether this process has
  // no copy of the key any more.
  bool drop_deleted_key(const std::string& tenant, const std::stop_token& stop);

 private:
  using SteadyClock = std::chrono::steady_clock;
  struct Entry {
    std::weak_ptr<storage::KeySlot> slot;
    std::weak_ptr<const storage::TenantKey> key;  // The last one that the slot had.
    std::optional<SteadyClock::time_point> read_at;
    bool is_being_read = false;
    std::string problem;  // The last one that was logged.
  };
  using Entries = std::map<std::string, Entry>;
  using Lock = std::unique_lock<std::mutex>;
  enum class OnFailure : std::uint8_t { keep_key, drop_key };

  void read_until_stopped(const std::stop_token& stop);
  Entries::iterator find_due();
  void read(Lock& lock, Entries::value_type& tenant, OnFailure on_failure, const std::stop_token& stop);

  const EncryptionSettings settings_;
  std::mutex mutex_;  // Guards the following members, except the threads.
  std::condition_variable_any changed_;
  Entries entries_;
  std::size_t reads_in_progress_ = 0;
  std::vector<std::jthread> readers_;
};

}  // namespace muir::server
