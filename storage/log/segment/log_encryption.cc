#include "storage/log/segment/log_encryption.h"

#include <algorithm>
#include <array>
#include <utility>

#include "storage/disk/atomic_file.h"
#include "storage/disk/memory_file.h"
#include "storage/log/batches/batch_scanner.h"

namespace muir::storage {
namespace {

constexpr std::size_t kMetadataBytesMax = 1024;

// Decrypted records, which count against their tenant's limit for as long as a slice refers to them.
class DecryptedFile final : public MemoryFile {
 public:
  DecryptedFile(std::shared_ptr<KeySlot> slot, std::size_t size_bytes)
      : MemoryFile(size_bytes), slot_(std::move(slot)) {
    slot_->decrypted_bytes() += size_bytes;
  }
  ~DecryptedFile() override { slot_->decrypted_bytes() -= bytes().size(); }

 private:
  std::shared_ptr<KeySlot> slot_;
};

// The findings in a log without a kEncryptionMetadataFile.
struct Survey {
  Offset plain_end_offset{0};
  std::optional<WrappedKey> data_key;  // From the first intact encrypted batch.
};

Result<void> survey_segment(Segment& segment, Survey& survey) {
  const auto file = segment.file().get();
  if (!file) return file.error();
  BatchScanner scanner(*file, 0, segment.size_bytes(), BatchScanner::kSequentialChunkBytes);
  while (!survey.data_key) {
    const auto batch = scanner.next().get();
    if (!batch && !is_damage(batch.error())) return batch.error();
    if (!batch || !*batch) break;
    const auto bytes = scanner.bytes().get();
    if (!bytes) return bytes.error();
    if (!scanner.check_crc().get()) continue;
    if (is_encrypted_batch(*bytes)) survey.data_key = wrapped_key_of(*bytes);
    survey.plain_end_offset = survey.data_key ? Offset{0} : (*batch)->header.last_offset() + 1;
  }
  return ok();
}

Result<std::optional<EncryptionMetadata>> read_metadata(Disk& disk, const std::string& path) {
  const auto bytes = read_file(disk, path, kMetadataBytesMax).run_inline();
  if (!bytes && bytes.error() != boost::system::errc::file_too_large) return bytes.error();
  if (!bytes || !*bytes) return std::optional<EncryptionMetadata>{};
  return EncryptionMetadata::parse(as_text(**bytes));
}

Result<ByteView> decrypt_in_place(const LogCipher& cipher, MutableByteView stored) {
  auto plain = cipher.decrypt(stored);
  if (!plain && plain.error() == EncryptionErrc::not_authentic) return Errc::corrupt_batch;
  return plain;
}

// Returns the size of the first batch of a slice.
Task<Result<std::size_t>> first_batch_bytes(FileSlice slice) {
  std::array<std::byte, wire::kBatchFrameBytes> start{};
  const auto count = co_await slice.file->read(slice.position, start);
  if (!count) co_return count.error();
  const auto frame = wire::BatchFrame::read(start, slice.size_bytes);
  if (!frame) co_return Errc::corrupt_batch;
  co_return frame->size_bytes;
}

}  // namespace

Result<std::unique_ptr<LogEncryption>> LogEncryption::load(Disk& disk, const std::string& directory,
                                                           std::shared_ptr<KeySlot> slot, const Uuid& topic_id,
                                                           PartitionId partition, const SegmentList& segments) {
  std::string path = directory + "/" + std::string(kEncryptionMetadataFile);
  const auto stored = read_metadata(disk, path);
  if (!stored) return stored.error();
  Survey survey;
  for (std::size_t i = 0; !*stored && !survey.data_key && i < segments.size(); ++i) {
    const auto surveyed = survey_segment(*segments[i], survey);
    if (!surveyed) return surveyed.error();
  }
  LogCipher cipher(std::move(slot), topic_id, partition,
                   stored->value_or(EncryptionMetadata{.plain_end_offset = survey.plain_end_offset}));
  std::unique_ptr<LogEncryption> encryption(new LogEncryption(disk, std::move(path), std::move(cipher)));
  encryption->found_key_ = survey.data_key;
  return encryption;
}

LogEncryption::LogEncryption(Disk& disk, std::string path, LogCipher cipher) : disk_(disk), path_(std::move(path)) {
  set_cipher(std::move(cipher));
}

void LogEncryption::set_cipher(LogCipher cipher) {
  cipher_ = std::make_shared<const LogCipher>(std::move(cipher));
  write_key_.retire();
  if (!cipher_->metadata().key_id.empty()) key_use_ = cipher_->slot()->use(cipher_->metadata().key_id);
}

Result<TenantKeyPtr> LogEncryption::key() const {
  auto key = cipher_->slot()->get(cipher_->metadata().key_id);
  if (key && !key_use_ && found_key_ && !(*key)->unwrap(*found_key_)) return EncryptionErrc::wrong_key;
  return key;
}

Io<> LogEncryption::prepare_for_writing() {
  const auto current = key();
  if (!current) return current.error();
  if (cipher_->metadata().newest_key_id() != (*current)->id()) return bind_to(*current);
  return ok();
}

Task<Result<void>> LogEncryption::bind_to(TenantKeyPtr key) {
  LogCipher bound = cipher_->bound_to(*key);
  const std::string text = bound.metadata().format();
  const ByteView bytes = as_bytes(text);
  OwnedBytes content(bytes.begin(), bytes.end());
  const auto written = co_await write_atomically(disk_, path_, std::move(content));
  if (written) set_cipher(std::move(bound));
  co_return written;
}

Io<> LogEncryption::encrypt(Target target, ByteView plain, MutableByteView stored) {
  if (std::exchange(target_, target) != target) write_key_.retire();
  if (plain.size() > kBytesAtOnce) return encrypt_on_pool(plain, stored);
  return cipher_->encrypt(plain, write_key_, stored);
}

Task<Result<void>> LogEncryption::encrypt_on_pool(ByteView plain, MutableByteView stored) {
  Result<void> encrypted = ok();
  const auto done = co_await disk_.aside([&] { encrypted = cipher_->encrypt(plain, write_key_, stored); });
  if (!done) co_return done;
  co_return encrypted;
}

Task<Result<FileSlice>> LogEncryption::decrypt(FileSlice stored, bool at_least_one_batch) {
  const auto cipher = cipher_;
  const bool has_memory = cipher->slot()->decrypted_bytes() < KeySlot::kDecryptedBytesMax;
  if (!has_memory && !at_least_one_batch) co_return FileSlice{};
  std::size_t size = std::min<std::uint64_t>(stored.size_bytes, has_memory ? kBytesAtOnce : 0);
  if (size < stored.size_bytes) {
    const auto first = co_await first_batch_bytes(stored);
    if (!first) co_return first.error();
    size = std::max(size, *first);
  }
  const auto file = std::make_shared<DecryptedFile>(cipher->slot(), size);
  const auto count = co_await stored.file->read(stored.position, file->bytes());
  if (!count) co_return count.error();

  Result<ByteView> plain = ByteView();
  const auto work = [&] { plain = decrypt_in_place(*cipher, file->bytes().first(*count)); };
  if (size > kBytesAtOnce) {
    const auto done = co_await disk_.aside(work);
    if (!done) co_return done.error();
  } else {
    work();
  }
  if (!plain) co_return plain.error();
  co_return FileSlice{file, 0, plain->size()};
}

Result<ByteView> decrypt_copy(const LogCipher* cipher, ByteView stored, OwnedBytes& buffer) {
  if (cipher == nullptr) return stored;
  buffer.assign(stored.begin(), stored.end());
  return decrypt_in_place(*cipher, buffer);
}

}  // namespace muir::storage
