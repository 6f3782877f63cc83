#include "storage/encryption/log_cipher.h"

#include <cstring>
#include <sstream>
#include <utility>

#include <fmt/format.h>

#include "wire/record/batch.h"
#include "wire/record/crc32c.h"

namespace muir::storage {

std::optional<EncryptionMetadata> EncryptionMetadata::parse(std::string_view text) {
  std::istringstream fields{std::string(text)};
  std::string skipped;
  EncryptionMetadata metadata;
  fields >> skipped >> skipped >> skipped >> metadata.key_id >> skipped >> metadata.plain_end_offset.value >> skipped >>
      metadata.signature;
  if (!fields || metadata.format() != text) return std::nullopt;
  return metadata;
}

// The CRC tells a damaged file from a wrong key.
std::string EncryptionMetadata::format() const {
  const std::string text = fmt::format("version: 0\nkey_id: {}\nplain_end_offset: {}\nsignature: {}\n", key_id,
                                       plain_end_offset.value, signature);
  return fmt::format("{}crc: {:08x}\n", text, wire::crc32c(as_bytes(text)));
}

// The keys that one call of decrypt() has needed so far.
class LogCipher::Decryption {
 public:
  explicit Decryption(const LogCipher& cipher) : cipher_(cipher), metadata_(cipher.metadata_) {}

  // Returns the size of the original batch, which is then at the start of `batch`.
  Result<std::size_t> decrypt(const wire::BatchFrame& frame, MutableByteView batch) {
    if (!is_encrypted_batch(batch)) return accept_plain(frame, batch);
    if (const auto taken = take_tenant_key(); !taken) return taken.error();
    const WrappedKey wrapped = wrapped_key_of(batch);
    if (!data_key_ || data_key_->wrapped() != wrapped) {
      auto unwrapped = tenant_key_->unwrap(wrapped);
      if (!unwrapped) return metadata_.key_id.empty() ? EncryptionErrc::wrong_key : EncryptionErrc::not_authentic;
      data_key_.emplace(std::move(*unwrapped));
    }
    if (!decrypt_batch(*data_key_, cipher_.place_, batch)) return EncryptionErrc::not_authentic;
    return batch.size() - kEncryptionTrailerBytes;
  }

 private:
  Result<void> take_tenant_key() {
    if (tenant_key_) return ok();
    auto key = cipher_.slot_->get(metadata_.key_id);
    if (!key) return key.error();
    tenant_key_ = std::move(*key);
    return ok();
  }

  Result<std::size_t> accept_plain(const wire::BatchFrame& frame, ByteView batch) {
    const auto view = wire::BatchView::parse(batch);
    const Offset last_offset = view ? std::max(view->last_offset(), frame.offset) : frame.offset;
    const bool is_old = Offset{0} <= frame.offset && last_offset < metadata_.plain_end_offset;
    if (!is_old || !cipher_.slot_->allows_old_plaintext()) return EncryptionErrc::not_authentic;
    if (metadata_.key_id.empty() || is_signature_checked_) return batch.size();
    if (const auto taken = take_tenant_key(); !taken) return taken.error();
    if (cipher_.signature_by(*tenant_key_) != metadata_.signature) return EncryptionErrc::not_authentic;
    is_signature_checked_ = true;
    return batch.size();
  }

  const LogCipher& cipher_;
  const EncryptionMetadata& metadata_;
  TenantKeyPtr tenant_key_;
  std::optional<DataKey> data_key_;
  bool is_signature_checked_ = false;
};

LogCipher::LogCipher(std::shared_ptr<KeySlot> slot, const Uuid& topic_id, PartitionId partition,
                     EncryptionMetadata metadata)
    : slot_(std::move(slot)), place_(topic_id.bytes.begin(), topic_id.bytes.end()), metadata_(std::move(metadata)) {
  place_.resize(topic_id.bytes.size() + sizeof(partition.value));
  store_big_endian(place_.data() + topic_id.bytes.size(), partition.value);
}

std::string LogCipher::signature_by(const TenantKey& key) const {
  return key.find(metadata_.newest_key_id())
      ->sign(std::string(as_text(place_)) + std::to_string(metadata_.plain_end_offset.value));
}

LogCipher LogCipher::bound_to(const TenantKey& key) const {
  LogCipher bound = *this;
  bound.metadata_.key_id = key.id();
  if (!metadata_.key_id.empty()) {
    const std::string_view oldest = std::string_view(metadata_.key_id).substr(metadata_.key_id.rfind(',') + 1);
    bound.metadata_.key_id.append(",").append(oldest == key.id() ? metadata_.newest_key_id() : oldest);
    if (signature_by(key) != metadata_.signature) return bound;  // A rotation must not sign a forged offset.
  }
  bound.metadata_.signature = bound.signature_by(key);
  return bound;
}

Result<void> LogCipher::encrypt(ByteView plain, WriteKey& write_key, MutableByteView stored) const {
  CHECK(!metadata_.key_id.empty());
  const auto tenant_key = slot_->get(metadata_.key_id);
  if (!tenant_key) return tenant_key.error();
  if (!write_key.wrapped_) {
    write_key.wrapped_ = (*tenant_key)->find(metadata_.newest_key_id())->new_data_key();
    write_key.next_nonce_ = 0;
  }
  auto data_key = (*tenant_key)->unwrap(*write_key.wrapped_);
  CHECK(data_key);
  while (!plain.empty()) {
    const ByteView batch = wire::BatchView::parse(plain)->bytes();
    const std::size_t size = batch.size() + kEncryptionTrailerBytes;
    encrypt_batch(*data_key, write_key.next_nonce_++, place_, batch, stored.first(size));
    plain = plain.subspan(batch.size());
    stored = stored.subspan(size);
  }
  CHECK(stored.empty());
  return ok();
}

Result<OwnedBytes> LogCipher::encrypt(ByteView plain, WriteKey& write_key) const {
  std::size_t batches = 0;
  for (ByteView rest = plain; !rest.empty(); ++batches) rest = rest.subspan(wire::BatchView::parse(rest)->size_bytes());
  OwnedBytes stored(plain.size() + batches * kEncryptionTrailerBytes);
  const auto encrypted = encrypt(plain, write_key, stored);
  if (!encrypted) return encrypted.error();
  return stored;
}

Result<ByteView> LogCipher::decrypt(MutableByteView stored) const {
  Decryption decryption(*this);
  Error failure = EncryptionErrc::not_authentic;
  std::size_t plain_bytes = 0;
  for (MutableByteView rest = stored;;) {
    const auto frame = wire::BatchFrame::read(rest);
    if (!frame || frame->size_bytes > rest.size()) break;
    const auto size = decryption.decrypt(*frame, rest.first(frame->size_bytes));
    if (!size) {
      failure = size.error();
      break;
    }
    std::memmove(stored.data() + plain_bytes, rest.data(), *size);
    plain_bytes += *size;
    rest = rest.subspan(frame->size_bytes);
  }
  if (plain_bytes == 0) return failure;
  return ByteView(stored.first(plain_bytes));
}

Result<ByteView> LogCipher::decrypt_remote(MutableByteView stored) const {
  const auto frame = wire::BatchFrame::read(stored);
  if (frame && frame->size_bytes <= stored.size() && is_encrypted_batch(stored.first(frame->size_bytes))) {
    const TenantKeyPtr key = slot_->current();
    if (key && !key->unwrap(wrapped_key_of(stored.first(frame->size_bytes)))) {
      slot_->report_unknown_remote_key();
      return EncryptionErrc::wrong_key;
    }
  }
  return decrypt(stored);
}

}  // namespace muir::storage
