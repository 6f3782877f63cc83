#include "storage/encryption/log_cipher.h"

#include <gtest/gtest.h>

#include "storage/encryption/keys_testing.h"
#include "wire/record/batch_builder.h"

namespace muir::storage {
namespace {

using testing::slot_with;
using testing::test_key;

const Uuid kEncryptedTopicId = Uuid::from_halves(7, 9);
constexpr std::string_view kSecret = "a secret value";

OwnedBytes plain_batch_of(wire::BatchOptions options = {}) {
  wire::BatchBuilder builder(options);
  EXPECT_TRUE(builder.append({1000, as_bytes("key"), as_bytes(kSecret), {}}));
  return builder.build().value();
}

LogCipher cipher_of(std::int64_t plain_end_offset = 0, const Uuid& topic_id = kEncryptedTopicId,
                    std::int32_t partition = 0) {
  return LogCipher(slot_with(test_key()), topic_id, PartitionId{partition},
                   {.plain_end_offset = Offset{plain_end_offset}})
      .bound_to(*test_key());
}

OwnedBytes encrypted(const OwnedBytes& plain) {
  WriteKey write_key;
  return cipher_of().encrypt(plain, write_key).value();
}

Result<OwnedBytes> decrypted(const LogCipher& cipher, OwnedBytes stored) {
  const auto plain = cipher.decrypt(stored);
  if (!plain) return plain.error();
  return OwnedBytes(plain->begin(), plain->end());
}

OwnedBytes joined(OwnedBytes first, const OwnedBytes& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

TEST(TenantKey, IsExactly64HexadecimalDigits) {
  EXPECT_EQ(TenantKey::parse(" " + std::string(64, 'A') + "\r\n")->id(), test_key('a')->id());
  EXPECT_NE(test_key('a')->id(), test_key('b')->id());
  for (const std::string& text : {std::string(), std::string(63, 'a'), std::string(65, 'a'), std::string(64, 'g')})
    EXPECT_EQ(TenantKey::parse(text), nullptr) << text;
}

TEST(TenantKey, UnwrapsOnlyItsOwnDataKeys) {
  const WrappedKey wrapped = test_key('1')->new_data_key();
  const auto same = test_key('1'), other = test_key('2');
  EXPECT_TRUE(same->unwrap(wrapped));
  EXPECT_FALSE(other->unwrap(wrapped));
}

TEST(TenantKey, LimitsItsCacheOfDataKeys) {
  const auto key = test_key();
  for (std::size_t i = 0; i < TenantKey::kCachedDataKeysMax + 10; ++i) ASSERT_TRUE(key->unwrap(key->new_data_key()));
  EXPECT_EQ(key->cached_data_keys(), TenantKey::kCachedDataKeysMax);
}

TEST(KeySlot, GivesANewLogOnlyAKeyThatOpenLogsUse) {
  KeySlot slot;
  EXPECT_EQ(slot.get().error(), EncryptionErrc::key_missing);
  KeySlot::Use use = slot.use(test_key('1')->id());
  slot.exchange(test_key('2'));
  EXPECT_EQ(slot.get().error(), EncryptionErrc::wrong_key);
  EXPECT_EQ(slot.get(test_key('1')->id()).error(), EncryptionErrc::wrong_key);
  use.reset();
  EXPECT_TRUE(slot.get());
}

TEST(EncryptionMetadata, IsRefusedAfterAnyFlippedBit) {
  const std::string text = cipher_of(5).metadata().format();
  EXPECT_EQ(EncryptionMetadata::parse(text)->plain_end_offset, Offset{5});
  for (std::size_t bit = 0; bit < 8 * text.size(); ++bit) {
    std::string damaged = text;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << bit % 8));
    EXPECT_FALSE(EncryptionMetadata::parse(damaged)) << bit;
  }
}

// These bytes were made from storage/encryption/encrypted-segment.md with Python's `cryptography`, not by this
// code.
TEST(LogCipher, FollowsTheDocumentedFormat) {
  EXPECT_EQ(cipher_of().metadata().format(),
            "version: 0\nkey_id: 5a81509290608a59\nplain_end_offset: 0\n"
            "signature: 705b5eb4f03dc5c3a89c1c69356eddb9e9763888209d67e1b8cf395bd46a88f2\ncrc: 69945553\n");
  const std::string digits =
      "00000000000000000000008cffffffff02be3153ea00070000000000000000000003e800000000000003e8ffffffffffffffffff"
      "ffffffffff0000000125240eb3576ad0fac0f7f40dce715ef76bef843847695bc4ab3953b9d336949725cda3ce2180cdb6c81900"
      "0000000000000354f052dcb8c2a3e85b06f991f9c33029d05a469be2b1e5548f2f87b5aeca5469b781b53d49cfbf2200";
  OwnedBytes stored;
  for (std::size_t at = 0; at < digits.size(); at += 2)
    stored.push_back(static_cast<std::byte>(std::stoi(digits.substr(at, 2), nullptr, 16)));
  const OwnedBytes plain = decrypted(cipher_of(), stored).value();
  EXPECT_TRUE(wire::BatchView::parse(plain)->crc_is_valid());
  EXPECT_NE(as_text(plain).find(kSecret), std::string_view::npos);
}

TEST(LogCipher, RestoresTheBytesOfEveryKindOfBatch) {
  OwnedBytes plain = plain_batch_of({.producer_id = ProducerId{3}, .is_transactional = true, .is_control = true});
  for (int codec = 0; codec <= 4; ++codec)
    plain = joined(plain, plain_batch_of({.compression = {static_cast<wire::CompressionType>(codec), {}}}));
  EXPECT_EQ(decrypted(cipher_of(), encrypted(plain)).value(), plain);
}

TEST(LogCipher, KeepsTheHeaderReadableAndHidesRecordsAndTheirCrc) {
  const OwnedBytes plain = plain_batch_of({.base_offset = Offset{42}, .producer_id = ProducerId{3}});
  const OwnedBytes stored = encrypted(plain);
  const auto batch = wire::BatchView::parse(stored).value();
  EXPECT_TRUE(batch.crc_is_valid());
  EXPECT_FALSE(batch.compression_is_known());
  EXPECT_EQ(batch.size_bytes(), plain.size() + kEncryptionTrailerBytes);
  EXPECT_EQ(batch.base_offset(), Offset{42});
  EXPECT_EQ(batch.producer_id(), ProducerId{3});
  EXPECT_EQ(batch.max_timestamp(), 1000);
  EXPECT_EQ(as_text(stored).find(kSecret), std::string_view::npos);
  EXPECT_EQ(as_text(stored).find(as_text(plain).substr(17, 4)), std::string_view::npos);
}

TEST(LogCipher, RefusesEveryFlippedBitOutsideTheStoredCrc) {
  const LogCipher cipher = cipher_of();
  for (const bool is_control : {false, true}) {
    const OwnedBytes stored = encrypted(plain_batch_of({.is_control = is_control}));
    for (std::size_t bit = 0; bit < 8 * stored.size(); ++bit) {
      if (bit / 8 >= 17 && bit / 8 < 21) continue;
      OwnedBytes changed = stored;
      changed[bit / 8] ^= std::byte{1} << bit % 8;
      EXPECT_EQ(decrypted(cipher, changed).error(), EncryptionErrc::not_authentic) << bit;
    }
  }
}

TEST(LogCipher, RefusesBatchesOfOtherPartitions) {
  const OwnedBytes stored = encrypted(plain_batch_of());
  EXPECT_EQ(decrypted(cipher_of(0, kEncryptedTopicId, 1), stored).error(), EncryptionErrc::not_authentic);
  EXPECT_EQ(decrypted(cipher_of(0, Uuid::from_halves(7, 8)), stored).error(), EncryptionErrc::not_authentic);
}

TEST(LogCipher, StopsBeforeAPlainBatch) {
  const OwnedBytes first = plain_batch_of(), injected = plain_batch_of({.base_offset = Offset{1}});
  EXPECT_EQ(decrypted(cipher_of(), joined(encrypted(first), injected)).value(), first);
  EXPECT_EQ(decrypted(cipher_of(), injected).error(), EncryptionErrc::not_authentic);
}

TEST(LogCipher, AcceptsPlainBatchesOnlyBelowASignedOffset) {
  const OwnedBytes plain = plain_batch_of({.base_offset = Offset{4}});
  EXPECT_EQ(decrypted(cipher_of(5), plain).value(), plain);
  EXPECT_EQ(decrypted(cipher_of(4), plain).error(), EncryptionErrc::not_authentic);

  EncryptionMetadata raised = cipher_of(4).metadata();
  raised.plain_end_offset = Offset{5};
  EXPECT_EQ(decrypted({slot_with(test_key()), kEncryptedTopicId, PartitionId{0}, raised}, plain).error(),
            EncryptionErrc::not_authentic);
  const LogCipher strict(slot_with(test_key(), false), kEncryptedTopicId, PartitionId{0}, cipher_of(5).metadata());
  EXPECT_EQ(decrypted(strict, plain).error(), EncryptionErrc::not_authentic);
}

TenantKeyPtr rotated_key() { return test_key('2')->with_earlier({{test_key()->id(), test_key()}}); }

LogCipher rotated_cipher(const EncryptionMetadata& metadata) {
  return LogCipher(slot_with(rotated_key()), kEncryptedTopicId, PartitionId{0}, metadata).bound_to(*rotated_key());
}

TEST(LogCipher, WritesWithTheNewKeyAfterARotationAndNeedsBoth) {
  const LogCipher cipher = rotated_cipher(cipher_of().metadata());
  WriteKey write_key;
  const OwnedBytes plain = plain_batch_of(), stored = cipher.encrypt(plain, write_key).value();
  EXPECT_FALSE(test_key()->unwrap(wrapped_key_of(stored)));
  EXPECT_EQ(decrypted(cipher, joined(encrypted(plain), stored)).value(), joined(plain, plain));
  for (const char digit : {'1', '2'}) {
    cipher.slot()->exchange(test_key(digit));
    EXPECT_EQ(decrypted(cipher, stored).error(), EncryptionErrc::wrong_key);
  }
}

TEST(LogCipher, SignsNoForgedOffsetInARotation) {
  EncryptionMetadata metadata = cipher_of(5).metadata();
  EXPECT_TRUE(decrypted(rotated_cipher(metadata), plain_batch_of()));
  metadata.plain_end_offset = Offset{6};
  EXPECT_EQ(decrypted(rotated_cipher(metadata), plain_batch_of()).error(), EncryptionErrc::not_authentic);
}

}  // namespace
}  // namespace muir::storage
