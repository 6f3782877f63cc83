#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "storage/encryption/encrypted_batch.h"

struct evp_cipher_ctx_st;

namespace muir::storage {

struct CipherContextDeleter {
  void operator()(evp_cipher_ctx_st* context) const;
};
using CipherContext = std::unique_ptr<evp_cipher_ctx_st, CipherContextDeleter>;

// The 256-bit key of one tenant, which wraps its data keys.  It holds every unwrapped data key too, and overwrites all
// of them when it is destroyed.  After a rotation it includes the earlier keys.  Any thread may use it.
class TenantKey {
 public:
  static constexpr std::size_t kBytes = 32;
  static constexpr std::size_t kCachedDataKeysMax = 4096;  // About 1 KiB each.

  using ById = std::map<std::string, std::shared_ptr<const TenantKey>, std::less<>>;

  // Reads 64 hexadecimal digits, with optional white space around them.  Returns null for any other text.
  static std::shared_ptr<const TenantKey> parse(std::string_view text);

  explicit TenantKey(std::span<const unsigned char, kBytes> secret, ById earlier = {});
  TenantKey(const TenantKey&) = delete;
  TenantKey& operator=(const TenantKey&) = delete;
  ~TenantKey();

  // Returns 16 hexadecimal digits that identify the key and reveal nothing about it.
  const std::string& id() const { return id_; }

  // Returns a copy of this key that includes `earlier` and no others.
  std::shared_ptr<const TenantKey> with_earlier(ById earlier) const;

  // Returns this key or an earlier one, or null.
  const TenantKey* find(std::string_view id) const;

  // Returns whether find() has every id of a comma-separated list.
  bool includes(std::string_view ids) const;

  bool has_same_keys(const TenantKey& other) const;

  WrappedKey wrap_tenant_key(const TenantKey& earlier) const;

  // Returns null if `wrapped` is no result of this key's wrap_tenant_key().
  std::shared_ptr<const TenantKey> unwrap_tenant_key(const WrappedKey& wrapped) const;

  // Returns the HMAC of a text in hexadecimal digits.
  std::string sign(std::string_view text) const;

  // Creates a random data key.
  WrappedKey new_data_key() const;

  // Returns nothing if no included key has wrapped the data key.  The result must not outlive this object.
  std::optional<DataKey> unwrap(const WrappedKey& wrapped) const;

  std::size_t cached_data_keys() const;

 private:
  friend class DataKey;
  using Secret = std::array<unsigned char, kBytes>;
  using Cache = std::multimap<WrappedKey, CipherContext>;

  void keep(Cache::node_type data_key) const;

  const ById earlier_;
  Secret secret_;
  Secret rotation_key_;
  Secret wrapping_key_;
  Secret signing_key_;
  std::string id_;
  mutable std::mutex mutex_;
  mutable Cache cache_;  // The data keys that no thread uses now.  Unwrapping one costs as much as encrypting 10 KB.
};

// AES-256-GCM with one data key.  A message is: begin, authenticate any parts, transform any parts, finish.
// Owner: one thread, for a short time.
class DataKey {
 public:
  static constexpr std::size_t kTagBytes = 16;
  using Tag = std::span<std::byte, kTagBytes>;

  DataKey(DataKey&&) noexcept = default;
  ~DataKey();

  const WrappedKey& wrapped() const { return node_.key(); }

  void begin_encryption(std::uint64_t nonce) { begin(nonce, true); }
  void begin_decryption(std::uint64_t nonce) { begin(nonce, false); }
  void authenticate(ByteView bytes);
  // Encrypts or decrypts `in` to the start of `out`.  They begin at the same address or do not overlap.
  void transform(ByteView in, MutableByteView out);
  void finish_encryption(Tag tag);
  [[nodiscard]] bool finish_decryption(Tag tag);

 private:
  friend class TenantKey;
  DataKey(const TenantKey& owner, TenantKey::Cache::node_type node) : owner_(&owner), node_(std::move(node)) {}

  void begin(std::uint64_t nonce, bool encrypts);
  evp_cipher_ctx_st* context() const { return node_.mapped().get(); }

  const TenantKey* owner_;
  TenantKey::Cache::node_type node_;
};

}  // namespace muir::storage
