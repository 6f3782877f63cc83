#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "storage/disk/disk.h"
#include "storage/encryption/log_cipher.h"
#include "storage/log/segment/segment_list.h"

namespace muir::storage {

// The state of an encrypted log: the key that it is bound to, and the data key of its active segment (ADR 112).
// Owner: the Log; used on its shard.
class LogEncryption {
 public:
  // The most that one read decrypts, unless its first batch is larger.  More is encrypted or decrypted on a pool.
  static constexpr std::size_t kBytesAtOnce = 2 << 20;

  // Reads the kEncryptionMetadataFile of a loaded log.  If it is missing, empty or damaged, the segments tell whether
  // the log is new, plain, or encrypted.  Needs no key, and writes nothing.  Blocks.
  static Result<std::unique_ptr<LogEncryption>> load(Disk& disk, const std::string& directory,
                                                     std::shared_ptr<KeySlot> slot, const Uuid& topic_id,
                                                     PartitionId partition, const SegmentList& segments);

  const std::shared_ptr<const LogCipher>& cipher() const { return cipher_; }

  // Returns whether the slot has the key of this log.
  bool has_key() const { return key().has_value(); }

  // Makes sure that batches can be encrypted now.  The first time and after a rotation, this binds the log to the
  // tenant's key by writing the kEncryptionMetadataFile durably.  Fails with key_missing, wrong_key, or as the disk.
  // One call at a time.
  Io<> prepare_for_writing();

  // Identifies a segment between two truncations of its log.  Each has its own data key.
  struct Target {
    Offset base_offset = kNoOffset;
    std::uint64_t truncations = 0;

    bool operator==(const Target&) const = default;
  };

  // Encrypts the batches of one append, as LogCipher::encrypt() does.  One call at a time.
  Io<> encrypt(Target target, ByteView plain, MutableByteView stored);

  // Returns the original batches of a slice of a segment in a MemoryFile: at least the first, up to kBytesAtOnce, and
  // none from the first damaged one on.  While the tenant has KeySlot::kDecryptedBytesMax in memory, returns only the
  // first batch, and only with `at_least_one_batch`.  Fails as decrypt_copy(), or as the disk.
  Task<Result<FileSlice>> decrypt(FileSlice stored, bool at_least_one_batch);

 private:
  LogEncryption(Disk& disk, std::string path, LogCipher cipher);

  Result<TenantKeyPtr> key() const;
  Task<Result<void>> bind_to(TenantKeyPtr key);
  Task<Result<void>> encrypt_on_pool(ByteView plain, MutableByteView stored);
  void set_cipher(LogCipher cipher);

  Disk& disk_;
  const std::string path_;  // The kEncryptionMetadataFile.
  std::shared_ptr<const LogCipher> cipher_;
  KeySlot::Use key_use_;
  std::optional<WrappedKey> found_key_;  // A data key in a log that has lost the file.  It identifies the tenant's key.
  Target target_;
  WriteKey write_key_;
};

// Returns the original of one stored batch, in `buffer`; with a null `cipher` the batch itself.  Fails with key_missing
// and wrong_key, and with corrupt_batch if it is not authentic.
Result<ByteView> decrypt_copy(const LogCipher* cipher, ByteView stored, OwnedBytes& buffer);

}  // namespace muir::storage
