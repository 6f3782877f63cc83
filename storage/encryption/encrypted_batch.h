#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "wire/base/bytes.h"

namespace muir::storage {

// An encrypted batch is a batch of format v2 with a valid CRC, the codec 7, and a trailer after its records.  So
// indexes, recovery, truncation and retention need no key.  Format: storage/encryption/encrypted-segment.md.

using WrappedKey = std::array<std::byte, 40>;  // A data key, wrapped by a tenant's key (RFC 3394).

inline constexpr std::size_t kEncryptionTrailerBytes = 70;

class DataKey;

// Returns whether `start`, which has at least the header of a batch, begins an encrypted one.
bool is_encrypted_batch(ByteView start);

// Returns the data key that a whole encrypted batch names.
WrappedKey wrapped_key_of(ByteView stored);

// Returns the nonce of a whole encrypted batch.
std::uint64_t nonce_of(ByteView stored);

// Writes the encrypted form of one batch of format v2 to `stored`, which is kEncryptionTrailerBytes longer.  `place`
// names the partition, and is authenticated with the header.  `key` must never get the same `nonce` again.
void encrypt_batch(DataKey& key, std::uint64_t nonce, ByteView place, ByteView plain, MutableByteView stored);

// Restores the original batch at the start of `stored`.  Returns false if it is not authentic; `stored` must not be
// used then.
[[nodiscard]] bool decrypt_batch(DataKey& key, ByteView place, MutableByteView stored);

}  // namespace muir::storage
