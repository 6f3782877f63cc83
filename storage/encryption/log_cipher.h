#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "storage/encryption/key_slot.h"
#include "wire/base/ids.h"
#include "wire/base/uuid.h"

namespace muir::storage {

inline constexpr std::string_view kEncryptionMetadataFile = "encryption.metadata";

// The content of a partition's kEncryptionMetadataFile, which is durable before the first encrypted batch is written.
struct EncryptionMetadata {
  std::string key_id;          // Empty until the log is bound to a key.  After a rotation: "NEWEST,OLDEST".
  Offset plain_end_offset{0};  // Only batches below it may be plain: they are older than the encryption.
  std::string signature;       // Covers the partition and plain_end_offset.

  // Returns the id of the key that signs the metadata and wraps new data keys.
  std::string_view newest_key_id() const { return std::string_view(key_id).substr(0, key_id.find(',')); }

  static std::optional<EncryptionMetadata> parse(std::string_view text);
  std::string format() const;
};

// The data key and the next nonce for appends to one file.  The key is created with the first batch, and is never
// stored for further writing, so that no nonce repeats after a restart.  It cannot be copied, for the same reason.
class WriteKey {
 public:
  WriteKey() = default;
  WriteKey(const WriteKey&) = delete;
  WriteKey& operator=(const WriteKey&) = delete;

  // Makes the next batch begin a new data key.
  void retire() { wrapped_.reset(); }

 private:
  friend class LogCipher;
  std::optional<WrappedKey> wrapped_;
  std::uint64_t next_nonce_ = 0;
};

// Encrypts and decrypts the batches of one log.  It holds no secret: each call takes the key from the slot, and fails
// with key_missing or wrong_key as the slot does.  Immutable; any thread may use it.
class LogCipher {
 public:
  LogCipher(std::shared_ptr<KeySlot> slot, const Uuid& topic_id, PartitionId partition, EncryptionMetadata metadata);

  const std::shared_ptr<KeySlot>& slot() const { return slot_; }
  const EncryptionMetadata& metadata() const { return metadata_; }

  // Returns a copy whose metadata names `key` and is signed by it.  `key` includes those that it names now.
  LogCipher bound_to(const TenantKey& key) const;

  // Encrypts whole batches of format v2.  `stored` has kEncryptionTrailerBytes more for each of them.  The metadata
  // must name a key.
  Result<void> encrypt(ByteView plain, WriteKey& write_key, MutableByteView stored) const;
  // Does the same into a new buffer.
  Result<OwnedBytes> encrypt(ByteView plain, WriteKey& write_key) const;

  // Decrypts stored batches in place, up to the first one that is incomplete or not authentic.  Returns the original
  // batches, which are at the start of `stored`.  Fails with not_authentic if that leaves none.
  Result<ByteView> decrypt(MutableByteView stored) const;
  // Does the same for batches from the tiered store, whose CRCs are right.  Another broker may have written them, so an
  // unknown data key fails with wrong_key.
  Result<ByteView> decrypt_remote(MutableByteView stored) const;

 private:
  class Decryption;

  std::string signature_by(const TenantKey& key) const;

  std::shared_ptr<KeySlot> slot_;
  OwnedBytes place_;  // The topic id and the partition.
  EncryptionMetadata metadata_;
};

}  // namespace muir::storage
