#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "storage/encryption/errc.h"
#include "storage/encryption/tenant_key.h"

namespace muir::storage {

using TenantKeyPtr = std::shared_ptr<const TenantKey>;

// The place where the logs of one tenant find its key, which can appear and disappear while they are open.  A log holds
// the key only during one read or write, so an empty slot soon means that no copy is left in memory.
// Owner: the logs of the tenant together.  Any thread may use it.
class KeySlot {
 public:
  static constexpr std::uint64_t kDecryptedBytesMax = 128 << 20;

  // Counts a key as the one of an open log for as long as it exists.
  using Use = std::shared_ptr<void>;

  // Without `allows_old_plaintext`, records that were written before their log was encrypted count as tampering.
  // use() calls `on_wrong_key` when the first log names a key that the slot's key does not include.
  explicit KeySlot(bool allows_old_plaintext = true, std::function<void()> on_wrong_key = {},
                   std::function<void()> on_unknown_remote_key = {})
      : allows_old_plaintext_(allows_old_plaintext),
        on_wrong_key_(std::move(on_wrong_key)),
        on_unknown_remote_key_(std::move(on_unknown_remote_key)) {}

  bool allows_old_plaintext() const { return allows_old_plaintext_; }

  // Replaces the key, which may be null.  Returns the previous one.
  TenantKeyPtr exchange(TenantKeyPtr key);

  // Returns the key if it includes `id`.  An empty id stands for a log without a key of its own, which takes the key
  // unless the open logs use only others: a wrong key must not spread to new partitions.  Fails with key_missing and
  // wrong_key.
  Result<TenantKeyPtr> get(const std::string& id = {}) const;

  // Returns the key, right or wrong, or null.
  TenantKeyPtr current() const;

  // Fails with key_missing, or with wrong_key if any open log needs another key.
  Result<void> check() const;

  Use use(const std::string& id);

  // Reports that a batch in the tiered store needs a key that the slot's key does not include.
  void report_unknown_remote_key() const {
    if (on_unknown_remote_key_) on_unknown_remote_key_();
  }

  // The decrypted records that wait in memory to be sent.  Above kDecryptedBytesMax readers get single batches.
  std::atomic<std::uint64_t>& decrypted_bytes() { return decrypted_bytes_; }

 private:
  const bool allows_old_plaintext_;
  const std::function<void()> on_wrong_key_;
  const std::function<void()> on_unknown_remote_key_;
  std::atomic<std::uint64_t> decrypted_bytes_{0};
  mutable std::mutex mutex_;  // Guards the rest.
  TenantKeyPtr key_;
  std::map<std::string, std::weak_ptr<void>> uses_;  // By the id of the key.
};

}  // namespace muir::storage
