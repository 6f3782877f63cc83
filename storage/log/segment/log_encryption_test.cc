#include "storage/log/segment/log_encryption.h"

#include <map>
#include <random>

#include <gtest/gtest.h>

#include "storage/encryption/keys_testing.h"
#include "storage/log/cleaning_testing.h"
#include "storage/log/segment_repair.h"
#include "wire/record/crc32c.h"

namespace muir::storage {
namespace {

using testing::kTestTime;
using testing::test_key;

const std::string kFirstLogFile = "/data/t-0/00000000000000000000.log";
const std::string kMetadata = "/data/t-0/encryption.metadata";
constexpr std::string_view kMark = "vvvvvvvv";                      // Every value contains it.
constexpr std::size_t kStoredBytes = 78 + kEncryptionTrailerBytes;  // A batch of one record.

struct EncryptedLog : testing::CleaningBench {
  explicit EncryptedLog(std::uint64_t seed = 0) : CleaningBench(seed) {
    config = {};
    key_slot = testing::slot_with(test_key());
  }

  void append_singles(int count) {
    for (int i = 0; i < count; ++i) ASSERT_TRUE(append({.timestamp = kTestTime + i}));
  }

  // Returns the files that contain a value.
  std::vector<std::string> leaks() const {
    std::vector<std::string> paths = disk.paths();
    std::erase_if(paths, [&](const auto& path) { return !has_mark(disk.content(path)); });
    return paths;
  }
  static bool has_mark(ByteView bytes) { return as_text(bytes).find(kMark) != std::string_view::npos; }

  // Changes a byte in the records of a batch, and corrects the CRC.
  void tamper(std::size_t batch_index) {
    OwnedBytes bytes = disk.content(kFirstLogFile);
    const MutableByteView batch = MutableByteView(bytes).subspan(batch_index * kStoredBytes, kStoredBytes);
    batch[wire::kBatchHeaderBytes] ^= std::byte{1};
    store_big_endian(batch.data() + 17, wire::crc32c(batch.subspan(21)));
    disk.put(kFirstLogFile, bytes);
  }

  void remove_metadata() { ASSERT_TRUE(disk.remove(kMetadata).get()); }

  Task<OwnedBytes> fetch(Offset from) { co_return read(from).value(); }
};

// Remembers every batch that any file has contained, by its data key and nonce.
class NonceAudit {
 public:
  void look_at(const FaultyDisk& disk) {
    for (const std::string& path : disk.paths()) {
      if (path.find(kLogSuffix) == std::string::npos) continue;
      const OwnedBytes content = disk.content(path);
      for (ByteView rest = content;;) {
        const auto batch = wire::BatchView::parse(rest);
        if (!batch || !batch->crc_is_valid()) break;
        note(batch->bytes(), *offset_of_file(path.substr(path.rfind('/') + 1)));
        rest = rest.subspan(batch->size_bytes());
      }
    }
  }
  std::size_t data_keys() const { return segments_.size(); }

 private:
  void note(ByteView batch, Offset segment) {
    ASSERT_TRUE(is_encrypted_batch(batch));
    const OwnedBytes bytes(batch.begin(), batch.end());
    const auto first = batches_.emplace(std::pair(wrapped_key_of(batch), nonce_of(batch)), bytes).first;
    ASSERT_TRUE(first->second == bytes) << "nonce " << nonce_of(batch) << " was used twice";
    ASSERT_EQ(segments_.emplace(wrapped_key_of(batch), segment).first->second, segment) << "two segments share a key";
  }

  std::map<std::pair<WrappedKey, std::uint64_t>, OwnedBytes> batches_;
  std::map<WrappedKey, Offset> segments_;
};

// Random appends, truncations, restarts, failed writes and power cuts, with the values that the log must have.
class RandomHistory {
 public:
  explicit RandomHistory(std::uint64_t seed) : random_(seed), bench_(seed) {
    bench_.config.segment_bytes = 1500;
    bench_.open();
  }

  void step() {
    const std::uint64_t choice = random_() % 20;
    if (choice < 12) append();
    if (choice == 12 || choice == 13) flush();
    if (choice == 14 || choice == 15) truncate();
    if (choice == 16) restart();
    if (choice == 17) append_to_full_disk();
    if (choice >= 18) crash(choice == 19);
    audit_.look_at(bench_.disk);
    ASSERT_EQ(bench_.leaks(), std::vector<std::string>{});
    ASSERT_EQ(stored_values(), values_);
  }

 private:
  using Values = std::map<std::int64_t, std::string>;  // By offset.

  std::int64_t end() const { return bench_.log->log_end_offset().value; }
  Values stored_values() {
    Values found;
    for (const auto& record : bench_.records()) found[record.offset] = *record.value;
    return found;
  }
  // Returns whether the append has succeeded.  The value counts as written in either case.
  bool try_append() {
    const auto& value = values_[end()] = std::string(random_() % 400, 'x').append(kMark) + std::to_string(random_());
    return bench_.put("key", value).has_value();
  }
  void append() {
    if (!try_append()) values_.erase(end());
  }
  void flush() {
    ASSERT_TRUE(bench_.log->flusher().flush().run_inline());
    durable_ = end();
  }
  void truncate() {
    const std::int64_t offset = std::max<std::int64_t>(0, end() - static_cast<std::int64_t>(random_() % 4));
    values_.erase(values_.lower_bound(offset), values_.end());
    ASSERT_TRUE(bench_.log->truncator().truncate_to(Offset{offset}).run_inline());
    bench_.checkpoint();
    durable_ = std::min(durable_, offset);
  }
  void restart() {
    bench_.close();
    bench_.open(true);
    durable_ = end();
  }
  void append_to_full_disk() {
    bench_.disk.fill_between(bench_.disk.operations(), bench_.disk.operations() + 100);
    append();
    bench_.disk.heal();
  }
  // Power fails at a random point of an append, or the process is killed after one.
  void crash(bool loses_power) {
    const std::int64_t safe_end = loses_power ? durable_ : end();
    if (loses_power) bench_.disk.fail_from(bench_.disk.operations() + random_() % 12);
    try_append();
    bench_.disk.heal();
    audit_.look_at(bench_.disk);
    bench_.log.reset();
    if (loses_power) bench_.disk.crash();
    bench_.open();
    const Values kept = stored_values();
    std::erase_if(values_, [&](const auto& one) { return one.first >= safe_end && !kept.contains(one.first); });
  }

  std::mt19937_64 random_;
  EncryptedLog bench_;
  NonceAudit audit_;
  Values values_;
  std::int64_t durable_ = 0;  // The records below this offset are synced.
};

TEST(LogEncryption, KeepsRecordsAndRepeatsNoNonceThroughCrashesAndTruncations) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomHistory history(seed);
    for (int step = 0; step < 60; ++step) ASSERT_NO_FATAL_FAILURE(history.step());
  }
}

TEST(LogEncryption, BeginsADataKeyAfterEachRollReopenAndTruncation) {
  EncryptedLog bench;
  NonceAudit audit;
  const auto keys_after_appends = [&] {
    bench.append_singles(2);
    audit.look_at(bench.disk);
    return audit.data_keys();
  };
  bench.open();
  EXPECT_EQ(keys_after_appends(), 1);
  EXPECT_EQ(keys_after_appends(), 1);
  ASSERT_TRUE(bench.log->truncator().truncate_to(Offset{3}).run_inline());
  EXPECT_EQ(keys_after_appends(), 2);
  bench.close();
  bench.open(true);
  EXPECT_EQ(keys_after_appends(), 3);
  ASSERT_TRUE(bench.log->appender().roll().run_inline());
  EXPECT_EQ(keys_after_appends(), 4);
}

TEST(LogEncryption, SurvivesAPowerCutAtEveryPointOfTheFirstAppend) {
  for (std::uint64_t point = 0; point < 40; ++point) {
    EncryptedLog bench(point);
    bench.open();
    bench.disk.fail_from(bench.disk.operations() + point / 2);
    const bool is_durable = bench.append({}) && bench.log->flusher().flush().run_inline();
    bench.disk.heal();
    bench.crash();
    EXPECT_TRUE(bench.disk.content(kFirstLogFile).empty() || !bench.disk.content(kMetadata).empty()) << point;
    bench.open();
    const std::size_t kept = bench.records().size();
    EXPECT_TRUE(kept == 1 || !is_durable) << point;
    bench.append_singles(1);
    EXPECT_EQ(bench.records().size(), kept + 1) << point;
  }
}

TEST(LogEncryption, GivesAFollowerTheSameBatchesUnderAnotherDataKey) {
  EncryptedLog leader, follower;
  leader.open();
  follower.open();
  leader.append_singles(3);
  ASSERT_TRUE(follower.replicate(leader.all_bytes()));
  EXPECT_EQ(follower.all_bytes(), leader.all_bytes());
  EXPECT_NE(wrapped_key_of(follower.disk.content(kFirstLogFile)), wrapped_key_of(leader.disk.content(kFirstLogFile)));
  EXPECT_TRUE(follower.leaks().empty());
}

TEST(LogEncryption, CompactsAndFindsRecordsByTime) {
  EncryptedLog bench;
  bench.config.cleanup_compact = true;
  bench.config.min_cleanable_dirty_ratio = 0;
  bench.config.segment_bytes = 600;
  bench.open();
  for (int i = 0; i < 20; ++i) {
    const std::string value = std::string(kMark) + std::to_string(i);
    ASSERT_TRUE(bench.append_keyed({{{"a", value}, {std::to_string(i % 2), value}}, kTestTime + i}));
  }
  ASSERT_TRUE(bench.log->appender().roll().run_inline());
  ASSERT_TRUE(bench.clean());

  const std::vector<testing::ReadRecord> expected{
      {37, "0", "vvvvvvvv18"}, {38, "a", "vvvvvvvv19"}, {39, "1", "vvvvvvvv19"}};
  EXPECT_EQ(bench.records(), expected);
  EXPECT_TRUE(bench.leaks().empty());
  NonceAudit().look_at(bench.disk);
  EXPECT_EQ(bench.log->reader().offset_for_timestamp(kTestTime + 3).run_inline().value()->offset, Offset{37});
  EXPECT_EQ(bench.log->reader().offset_of_max_timestamp().run_inline().value()->offset, Offset{38});
}

TEST(LogEncryption, RecoversTransactionsWithoutTheKey) {
  EncryptedLog bench;
  bench.open();
  ASSERT_TRUE(bench.replicate(testing::make_batch(
      {.producer_id = 5, .producer_epoch = 0, .base_sequence = 0, .is_transactional = true, .leader_epoch = 0})));
  ASSERT_TRUE(bench.replicate(testing::make_marker(5, 0, true, 1)));
  bench.log.reset();
  bench.key_slot->exchange(nullptr);
  bench.open();
  EXPECT_EQ(bench.log->last_stable_offset(), Offset{2});
  EXPECT_EQ(bench.log->reader().aborted_transactions(Offset{0}, Offset{2}).run_inline().value().size(), 1);
}

TEST(LogEncryption, IsUnavailableWhileTheKeyIsMissingOrWrong) {
  for (const bool has_metadata : {true, false}) {
    for (const TenantKeyPtr& key : {TenantKeyPtr(), test_key('2')}) {
      EncryptedLog bench;
      bench.open();
      bench.append_singles(2);
      bench.log.reset();
      if (!has_metadata) bench.remove_metadata();
      bench.key_slot->exchange(key);
      bench.open();

      const Error expected = key ? EncryptionErrc::wrong_key : EncryptionErrc::key_missing;
      EXPECT_EQ(bench.read(Offset{0}).error(), expected);
      EXPECT_EQ(bench.append({}).error(), expected);
      EXPECT_EQ(bench.log->reader().offset_for_timestamp(kTestTime).run_inline().error(), expected);
      EXPECT_FALSE(bench.log->is_offline());

      bench.key_slot->exchange(test_key());
      bench.append_singles(1);
      EXPECT_EQ(bench.records().size(), 3);
    }
  }
}

TEST(LogEncryption, KeepsNoCopyOfTheKey) {
  EncryptedLog bench;
  bench.open();
  bench.append_singles(1);
  ASSERT_TRUE(bench.read(Offset{0}));
  const std::weak_ptr<const TenantKey> key = bench.key_slot->exchange(nullptr);
  EXPECT_TRUE(key.expired());
}

TEST(LogEncryption, IsNotTouchedWithoutAKeySlot) {
  EncryptedLog bench;
  bench.open();
  bench.append_singles(2);
  bench.log.reset();
  bench.disk.lose_last_bytes(kFirstLogFile, 5);
  bench.key_slot = nullptr;
  EXPECT_EQ(bench.try_open().error(), EncryptionErrc::no_key_source);
  EXPECT_EQ(bench.disk.content(kFirstLogFile).size(), 2 * kStoredBytes - 5);
}

TEST(LogEncryption, DoesNotBecomeAPlainLogWhileItIsEmpty) {
  EncryptedLog bench;
  bench.key_slot->exchange(nullptr);
  bench.open();
  bench.crash();
  bench.key_slot = nullptr;
  EXPECT_EQ(bench.try_open().error(), EncryptionErrc::no_key_source);
}

TEST(LogEncryption, ReportsATamperedBatchAndRepairsItFromAnotherReplica) {
  EncryptedLog bench, other;
  for (EncryptedLog* replica : {&bench, &other}) {
    replica->open();
    replica->append_singles(4);
  }
  bench.close();
  bench.tamper(1);
  bench.disk.flip_bit(kFirstLogFile, 3 * kStoredBytes + 15, 6);  // The leader epoch, which the CRC does not cover.
  bench.open(true);
  EXPECT_EQ(testing::records_of(bench.read(Offset{0}).value()).size(), 1);
  EXPECT_EQ(bench.read(Offset{1}).error(), Errc::corrupt_batch);
  EXPECT_EQ(bench.log->reader().corruption().position, kStoredBytes);
  EXPECT_EQ(bench.log->reader().offset_for_timestamp(kTestTime + 1).run_inline().error(), Errc::corrupt_batch);

  SegmentRepair repair = bench.log->begin_repair(kFirstLogFile, {[&](Offset from) { return other.fetch(from); }});
  while (!repair.is_finished()) ASSERT_TRUE(repair.step().run_inline());
  EXPECT_EQ(repair.repaired_bytes(), 2 * kStoredBytes);
  EXPECT_EQ(bench.read(Offset{0}).value(), other.all_bytes());
  EXPECT_TRUE(bench.leaks().empty());
}

TEST(LogEncryption, ReportsAnInjectedPlainBatch) {
  for (const bool has_metadata : {true, false}) {
    EncryptedLog bench;
    bench.open();
    bench.append_singles(1);
    bench.log.reset();
    OwnedBytes bytes = bench.disk.content(kFirstLogFile);
    std::ranges::copy(testing::make_batch({.base_offset = 1, .leader_epoch = 0}), std::back_inserter(bytes));
    bench.disk.put(kFirstLogFile, bytes);
    if (!has_metadata) bench.remove_metadata();
    bench.open();
    EXPECT_EQ(testing::records_of(bench.read(Offset{0}).value()).size(), 1);
    EXPECT_EQ(bench.read(Offset{1}).error(), Errc::corrupt_batch);
  }
}

TEST(LogEncryption, ServesOlderPlainRecordsAndEncryptsNewOnes) {
  EncryptedLog bench;
  const auto slot = std::exchange(bench.key_slot, nullptr);
  bench.open();
  bench.append_singles(2);
  bench.close();
  const std::size_t plain_bytes = bench.disk.content(kFirstLogFile).size();
  bench.key_slot = slot;
  for (std::size_t records = 2; records < 4; ++records) {
    bench.open(true);
    EXPECT_EQ(bench.records().size(), records);
    bench.append_singles(1);
    bench.close();
  }
  const OwnedBytes content = bench.disk.content(kFirstLogFile);
  EXPECT_EQ(content.size(), plain_bytes + 2 * kStoredBytes);
  EXPECT_FALSE(EncryptedLog::has_mark(ByteView(content).subspan(plain_bytes)));
}

TEST(LogEncryption, WorksOnLargeBatchesOnAPoolAndLimitsEachRead) {
  EncryptedLog bench;
  bench.config.max_message_bytes = 8 << 20;
  bench.open();
  ASSERT_TRUE(bench.append({.value_bytes = 3 << 20}));
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(bench.append({.value_bytes = 900 << 10}));
  const int before = bench.disk.asides();
  const auto first = testing::records_of(bench.read(Offset{0}).value());
  ASSERT_EQ(first.size(), 1);
  EXPECT_TRUE(first[0].value == std::string(3 << 20, 'v'));
  EXPECT_EQ(bench.disk.asides(), before + 1);
  EXPECT_EQ(testing::headers_of(bench.read(Offset{1}).value()).size(), 2);
  EXPECT_TRUE(bench.leaks().empty());
}

TEST(LogEncryption, DecryptsSingleBatchesWhileTheTenantHasTooMuchInMemory) {
  EncryptedLog bench;
  bench.open();
  bench.append_singles(3);
  bench.key_slot->decrypted_bytes() = KeySlot::kDecryptedBytesMax - 1;
  const LogSlice slice = bench.log->reader().read(Offset{0}, 1 << 20, true, Offset{3}).get().value();
  FileSlice held = bench.log->reader().decrypt(slice, true).get().value();
  EXPECT_EQ(testing::headers_of(bench.read(Offset{0}).value()).size(), 1);
  EXPECT_TRUE(bench.read(Offset{0}, 1 << 20, false).value().empty());
  held = {};
  EXPECT_EQ(testing::headers_of(bench.read(Offset{0}).value()).size(), 3);
}

}  // namespace
}  // namespace muir::storage
