#include "storage/encryption/tenant_key.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include "wire/base/check.h"

namespace muir::storage {
namespace {

using Digest = std::array<unsigned char, TenantKey::kBytes>;

constexpr std::size_t kIdDigits = 16;
constexpr std::size_t kIvBytes = 12;

// A key on the stack, which is overwritten when it goes out of scope.  It has the size that unwrapping may write.
struct ScratchKey {
  ~ScratchKey() { OPENSSL_cleanse(bytes.data(), bytes.size()); }
  std::array<unsigned char, sizeof(WrappedKey)> bytes{};
};

const unsigned char* chars_of(ByteView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }
unsigned char* writable_chars_of(MutableByteView bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

void hmac(std::span<const unsigned char, TenantKey::kBytes> key, std::string_view text, Digest& out) {
  CHECK(HMAC(EVP_sha256(), key.data(), TenantKey::kBytes, chars_of(as_bytes(text)), text.size(), out.data(), nullptr));
}

CipherContext new_context(const EVP_CIPHER* cipher, const unsigned char* key, bool encrypts) {
  CipherContext context(EVP_CIPHER_CTX_new());
  CHECK(context && EVP_CipherInit_ex(context.get(), cipher, nullptr, key, nullptr, encrypts ? 1 : 0) == 1);
  return context;
}

WrappedKey wrap_key(const Digest& wrapping_key, const unsigned char* key) {
  const CipherContext wrapping = new_context(EVP_aes_256_wrap(), wrapping_key.data(), true);
  WrappedKey wrapped;
  int size = 0;
  CHECK(EVP_CipherUpdate(wrapping.get(), writable_chars_of(wrapped), &size, key, TenantKey::kBytes) == 1);
  return wrapped;
}

bool unwrap_key(const Digest& wrapping_key, const WrappedKey& wrapped, ScratchKey& key) {
  const CipherContext unwrapping = new_context(EVP_aes_256_wrap(), wrapping_key.data(), false);
  int size = 0;
  ERR_set_mark();  // TLS connections of this thread must not find the error in OpenSSL's queue.
  const int result = EVP_CipherUpdate(unwrapping.get(), key.bytes.data(), &size, chars_of(wrapped), sizeof(wrapped));
  ERR_pop_to_mark();
  return result == 1 && size == TenantKey::kBytes;
}

}  // namespace

void CipherContextDeleter::operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }

std::shared_ptr<const TenantKey> TenantKey::parse(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kSpace), text.size()));
  text = text.substr(0, text.find_last_not_of(kSpace) + 1);
  if (text.size() != 2 * kBytes) return nullptr;
  ScratchKey secret;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const int digit = OPENSSL_hexchar2int(static_cast<unsigned char>(text[i]));
    if (digit < 0) return nullptr;
    secret.bytes[i / 2] = static_cast<unsigned char>(secret.bytes[i / 2] << 4 | digit);
  }
  return std::make_shared<const TenantKey>(std::span(secret.bytes).first<kBytes>());
}

TenantKey::TenantKey(std::span<const unsigned char, kBytes> secret, ById earlier) : earlier_(std::move(earlier)) {
  std::ranges::copy(secret, secret_.begin());
  hmac(secret, "muir rotation key", rotation_key_);
  hmac(secret, "muir wrapping key", wrapping_key_);
  hmac(secret, "muir signing key", signing_key_);
  id_ = sign("key id").substr(0, kIdDigits);
}

TenantKey::~TenantKey() {
  for (Secret* const key : {&secret_, &rotation_key_, &wrapping_key_, &signing_key_})
    OPENSSL_cleanse(key->data(), kBytes);
}

std::shared_ptr<const TenantKey> TenantKey::with_earlier(ById earlier) const {
  return std::make_shared<const TenantKey>(secret_, std::move(earlier));
}

const TenantKey* TenantKey::find(std::string_view id) const {
  if (id == id_) return this;
  const auto found = earlier_.find(id);
  return found == earlier_.end() ? nullptr : found->second.get();
}

bool TenantKey::includes(std::string_view ids) const {
  const std::size_t comma = ids.find(',');
  return find(ids.substr(0, comma)) != nullptr && (comma == std::string_view::npos || includes(ids.substr(comma + 1)));
}

bool TenantKey::has_same_keys(const TenantKey& other) const {
  const auto has_same_id = [](const auto& left, const auto& right) { return left.first == right.first; };
  return id_ == other.id_ && std::ranges::equal(earlier_, other.earlier_, has_same_id);
}

WrappedKey TenantKey::wrap_tenant_key(const TenantKey& earlier) const {
  return wrap_key(rotation_key_, earlier.secret_.data());
}

std::shared_ptr<const TenantKey> TenantKey::unwrap_tenant_key(const WrappedKey& wrapped) const {
  ScratchKey secret;
  if (!unwrap_key(rotation_key_, wrapped, secret)) return nullptr;
  return std::make_shared<const TenantKey>(std::span(secret.bytes).first<kBytes>());
}

std::string TenantKey::sign(std::string_view text) const {
  Digest digest;
  hmac(signing_key_, text, digest);
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

WrappedKey TenantKey::new_data_key() const {
  ScratchKey key;
  CHECK(RAND_priv_bytes(key.bytes.data(), kBytes) == 1);
  return wrap_key(wrapping_key_, key.bytes.data());
}

std::optional<DataKey> TenantKey::unwrap(const WrappedKey& wrapped) const {
  {
    const std::lock_guard guard(mutex_);
    if (auto cached = cache_.extract(wrapped)) return DataKey(*this, std::move(cached));
  }
  ScratchKey key;
  const auto unwraps = [&](const auto& earlier) { return unwrap_key(earlier.second->wrapping_key_, wrapped, key); };
  if (!unwrap_key(wrapping_key_, wrapped, key) && std::ranges::none_of(earlier_, unwraps)) return std::nullopt;
  Cache one;
  return DataKey(*this, one.extract(one.emplace(wrapped, new_context(EVP_aes_256_gcm(), key.bytes.data(), true))));
}

// Wrapped keys are random, so the neighbour of the new one is a random victim.
void TenantKey::keep(Cache::node_type data_key) const {
  const std::lock_guard guard(mutex_);
  if (cache_.size() >= kCachedDataKeysMax) {
    const auto victim = cache_.upper_bound(data_key.key());
    cache_.erase(victim == cache_.end() ? cache_.begin() : victim);
  }
  cache_.insert(std::move(data_key));
}

std::size_t TenantKey::cached_data_keys() const {
  const std::lock_guard guard(mutex_);
  return cache_.size();
}

DataKey::~DataKey() {
  if (node_) owner_->keep(std::move(node_));
}

void DataKey::begin(std::uint64_t nonce, bool encrypts) {
  std::array<std::byte, kIvBytes> iv{};
  store_big_endian(iv.data() + kIvBytes - sizeof(nonce), nonce);
  CHECK(EVP_CipherInit_ex(context(), nullptr, nullptr, nullptr, chars_of(iv), encrypts ? 1 : 0) == 1);
}

void DataKey::authenticate(ByteView bytes) { transform(bytes, {}); }

// OpenSSL takes input without a place for output as additional authenticated data.
void DataKey::transform(ByteView in, MutableByteView out) {
  int size = 0;
  if (in.empty()) return;
  CHECK(EVP_CipherUpdate(context(), writable_chars_of(out), &size, chars_of(in), static_cast<int>(in.size())) == 1);
}

void DataKey::finish_encryption(Tag tag) {
  int size = 0;
  CHECK(EVP_CipherFinal_ex(context(), nullptr, &size) == 1);
  CHECK(EVP_CIPHER_CTX_ctrl(context(), EVP_CTRL_GCM_GET_TAG, kTagBytes, tag.data()) == 1);
}

bool DataKey::finish_decryption(Tag tag) {
  int size = 0;
  CHECK(EVP_CIPHER_CTX_ctrl(context(), EVP_CTRL_GCM_SET_TAG, kTagBytes, tag.data()) == 1);
  return EVP_CipherFinal_ex(context(), nullptr, &size) == 1;
}

}  // namespace muir::storage
