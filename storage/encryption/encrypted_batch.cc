#include "storage/encryption/encrypted_batch.h"

#include <algorithm>

#include "storage/encryption/tenant_key.h"
#include "wire/record/batch.h"
#include "wire/record/crc32c.h"

namespace muir::storage {
namespace {

// Positions in the header.
constexpr std::size_t kLengthAt = 8;
constexpr std::size_t kCrcAt = 17;
constexpr std::size_t kAttributesAt = 21;
constexpr std::size_t kFlagsAt = 22;  // The low byte of the attributes.

constexpr std::byte kCodecBits{7};  // All set: the batch is encrypted.
constexpr std::byte kControlBit{0x20};

// Positions in the trailer.  It begins with the original CRC and flags, which are encrypted: the CRC would let a reader
// without the key test guesses about the records.
constexpr std::size_t kCrcBytes = 4;
constexpr std::size_t kTagAt = kCrcBytes + 1;
constexpr std::size_t kNonceAt = kTagAt + DataKey::kTagBytes;
constexpr std::size_t kWrappedKeyAt = kNonceAt + sizeof(std::uint64_t);
constexpr std::size_t kVersionAt = kWrappedKeyAt + sizeof(WrappedKey);
static_assert(kVersionAt + 1 == kEncryptionTrailerBytes);

constexpr std::byte kVersion{0};

// Transaction markers stay readable, because recovery needs them.  They contain nothing from a client.
std::size_t readable_bytes(ByteView plain) {
  return (plain[kFlagsAt] & kControlBit) == kControlBit ? plain.size() : wire::kBatchHeaderBytes;
}

// The stored CRC is left out, because it covers the tag.
void authenticate(DataKey& key, ByteView place, ByteView readable) {
  key.authenticate(place);
  key.authenticate(readable.first(kCrcAt));
  key.authenticate(readable.subspan(kAttributesAt));
}

void set_length(MutableByteView batch) {
  store_big_endian(batch.data() + kLengthAt, static_cast<std::int32_t>(batch.size() - wire::kLogOverhead));
}

}  // namespace

bool is_encrypted_batch(ByteView start) {
  if (start.size() < wire::kBatchHeaderBytes || start[wire::kBatchMagicAt] != std::byte{wire::kMagicV2}) return false;
  constexpr std::int32_t kLengthMin = wire::kBatchHeaderBytes + kEncryptionTrailerBytes - wire::kLogOverhead;
  return (start[kFlagsAt] & kCodecBits) == kCodecBits &&
         load_big_endian<std::int32_t>(start.data() + kLengthAt) >= kLengthMin;
}

WrappedKey wrapped_key_of(ByteView stored) {
  WrappedKey wrapped;
  std::ranges::copy(stored.last(kEncryptionTrailerBytes).subspan(kWrappedKeyAt, wrapped.size()), wrapped.begin());
  return wrapped;
}

std::uint64_t nonce_of(ByteView stored) {
  return load_big_endian<std::uint64_t>(stored.last(kEncryptionTrailerBytes).data() + kNonceAt);
}

void encrypt_batch(DataKey& key, std::uint64_t nonce, ByteView place, ByteView plain, MutableByteView stored) {
  CHECK(stored.size() == plain.size() + kEncryptionTrailerBytes);
  const std::size_t readable = readable_bytes(plain);
  std::copy_n(plain.data(), readable, stored.data());
  set_length(stored);
  stored[kFlagsAt] |= kCodecBits;

  const MutableByteView trailer = stored.last(kEncryptionTrailerBytes);
  std::ranges::copy(plain.subspan(kCrcAt, kCrcBytes), trailer.begin());
  trailer[kCrcBytes] = plain[kFlagsAt];
  store_big_endian(trailer.data() + kNonceAt, nonce);
  std::ranges::copy(key.wrapped(), trailer.begin() + kWrappedKeyAt);
  trailer[kVersionAt] = kVersion;

  key.begin_encryption(nonce);
  authenticate(key, place, stored.first(readable));
  key.transform(plain.subspan(readable), stored.subspan(readable));
  key.transform(trailer.first(kTagAt), trailer);
  key.finish_encryption(trailer.subspan<kTagAt, DataKey::kTagBytes>());
  store_big_endian(stored.data() + kCrcAt, wire::crc32c(stored.subspan(kAttributesAt)));
}

bool decrypt_batch(DataKey& key, ByteView place, MutableByteView stored) {
  const MutableByteView plain = stored.first(stored.size() - kEncryptionTrailerBytes);
  const MutableByteView trailer = stored.last(kEncryptionTrailerBytes);
  if (trailer[kVersionAt] != kVersion) return false;
  const std::size_t readable = readable_bytes(plain);
  const MutableByteView secret = stored.subspan(readable, plain.size() - readable + kTagAt);
  key.begin_decryption(nonce_of(stored));
  authenticate(key, place, stored.first(readable));
  key.transform(secret, secret);
  if (!key.finish_decryption(trailer.subspan<kTagAt, DataKey::kTagBytes>())) return false;

  set_length(plain);
  std::ranges::copy(trailer.first(kCrcBytes), plain.begin() + kCrcAt);
  plain[kFlagsAt] = trailer[kCrcBytes];
  return true;
}

}  // namespace muir::storage
