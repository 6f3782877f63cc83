#include <latch>

#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include "storage/encryption/keys_testing.h"
#include "storage/encryption/log_cipher.h"
#include "storage/objects/object_names.h"
#include "storage/objects/objects_testing.h"
#include "storage/objects/segment_manifest.h"
#include "wire/record/legacy_messages_testing.h"

namespace muir::storage {
namespace {

using Kind = StoreError::Kind;

KeyPairText new_key_pair(unsigned bits = 1536) {
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(EVP_RSA_gen(bits), EVP_PKEY_free);
  const std::unique_ptr<BIO, decltype(&BIO_free)> out(BIO_new(BIO_s_mem()), BIO_free);
  const auto take = [&] {
    std::string text(8192, ' ');
    return text.substr(0, static_cast<std::size_t>(BIO_read(out.get(), text.data(), 8192)));
  };
  PEM_write_bio_PUBKEY(out.get(), key.get());
  const std::string public_key = take();
  PEM_write_bio_PrivateKey(out.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  return {public_key, take()};
}

struct SegmentObjects : ::testing::Test {
  void open(const ObjectSettings& settings = {}) { store = *open_segment_store(objects, settings); }

  // Returns the records, or the kind of the error.
  std::string read(const SampleSegment& from, const RemoteRange& range) const {
    const auto batches = store->read(from.address, range, false);
    return batches ? std::string(as_text(MemoryFile::bytes_of(batches->records))) : failure(batches.error().kind);
  }
  std::string read(std::int64_t from, std::uint64_t bytes_max = 1 << 20) const {
    return read(segment, segment.range(from, bytes_max));
  }
  static std::string failure(Kind kind) { return "error " + std::to_string(static_cast<int>(kind)); }
  std::int64_t find(std::int64_t timestamp, std::int64_t from = 0) const {
    const auto found = *store->find(segment.address, segment.range(from), timestamp, {});
    return found ? found->offset.value : -1;
  }
  SegmentManifest manifest() const {
    return *SegmentManifest::parse(as_text(objects->ending_with(kManifestObjectSuffix)));
  }

  std::shared_ptr<MemoryObjects> objects = std::make_shared<MemoryObjects>();
  std::shared_ptr<SegmentStore> store = *open_segment_store(objects, {});
  SampleSegment segment{10};
};

TEST_F(SegmentObjects, ReturnTheUploadInEachForm) {
  const KeyPairText pair = new_key_pair();
  const AbortedTxn txn{ProducerId{1}, Offset{2}, Offset{5}, Offset{6}};
  OwnedBytes txn_index(AbortedTxn::kBytes);
  txn.encode(txn_index.data());
  for (unsigned form = 0; form < 12; ++form) {
    SCOPED_TRACE(form);
    const std::array<std::uint32_t, 3> sizes = {7, static_cast<std::uint32_t>(segment.batch_bytes), 4 << 20};
    open({.chunk_bytes = sizes[form / 4],
          .compresses = (form & 1) != 0,
          .key_pair_id = (form & 2) != 0 ? "k" : "",
          .key_pairs = {{"k", pair}}});
    ASSERT_TRUE(segment.upload_to(
        *store, {.transaction_index = SampleSegment::slice_of(txn_index), .leader_epochs = "epochs"}));
    EXPECT_EQ(objects->ending_with(".log") == segment.log, form % 4 == 0);
    EXPECT_EQ(objects->ending_with(".log").size(), manifest().log_object_bytes());
    for (int from = 0; from < 20; ++from) {
      EXPECT_EQ(read(from, 3 * segment.batch_bytes - 1), segment.batches(from / 2, 2));
      EXPECT_EQ(find(1000 + from), from);
      EXPECT_EQ(find(0, from), from);
    }
    EXPECT_EQ(find(1020), -1);
    EXPECT_EQ(**store->aborted(segment.address), std::vector{txn});
    EXPECT_EQ(store->end_state(segment.address)->leader_epochs, "epochs");
  }
  open();
  EXPECT_EQ(read(0), failure(Kind::no_key));
  EXPECT_TRUE(store->remove(segment.address) && objects->objects.empty());
  EXPECT_EQ(read(0), failure(Kind::not_found));
}

TEST_F(SegmentObjects, RejectInvalidSettings) {
  const KeyPairText pair = new_key_pair();
  const KeyPairText small = new_key_pair(1024);
  for (const KeyPairText& wrong : {small, KeyPairText{pair.public_key, small.private_key}, KeyPairText{}}) {
    EXPECT_FALSE(open_segment_store(objects, {.key_pairs = {{"k", wrong}}}));
  }
  EXPECT_FALSE(open_segment_store(objects, {.key_pair_id = "other", .key_pairs = {{"k", pair}}}));
  EXPECT_FALSE(open_segment_store(objects, {.chunk_bytes = 1 << 30, .compresses = true}));
}

TEST_F(SegmentObjects, AreFoundByTheirCustomMetadata) {
  open({.includes_object_key = true, .custom_metadata_bytes_max = 10});
  EXPECT_EQ(segment.upload_to(*store).error().kind, Kind::rejected);
  EXPECT_TRUE(objects->objects.empty());
  open({.key_prefix = "old/", .includes_object_prefix = true});
  ASSERT_TRUE(segment.upload_to(*store));
  open({.key_prefix = "new/"});
  EXPECT_EQ(read(0), segment.batches(0));
}

TEST_F(SegmentObjects, KeepTheLimitsOfARead) {
  ASSERT_TRUE(segment.upload_to(*store));
  EXPECT_EQ(read(2, 1), segment.batches(1, 1));
  EXPECT_EQ(read(segment, {Offset{2}, Offset{20}, 1, false}), "");
  EXPECT_EQ(read(segment, {Offset{2}, Offset{7}, 9999, false}), segment.batches(1, 2));
  EXPECT_EQ(store->read(segment.address, segment.range(2, segment.batch_bytes + 1), true)->aborted_bound, Offset{7});
}

TEST_F(SegmentObjects, AllowOldFormatsAndGaps) {
  segment = SampleSegment(2, 20, Offset{10});
  const std::string newer = segment.batches(0);
  for (const OwnedBytes& old : {wire::testing::make_old(1, {5, "k", "v", 900}), wire::testing::make_old(0, {2})}) {
    segment.log.insert(segment.log.begin(), old.begin(), old.end());
  }
  segment.address.segment.start_offset = Offset{0};
  segment.address.segment.last_offset = Offset{30};
  ASSERT_TRUE(segment.upload_to(*store));
  EXPECT_EQ(read(0), segment.batches(0));
  EXPECT_EQ(read(6), newer);
  EXPECT_EQ(find(800), 5);
  EXPECT_TRUE(store->read(segment.address, segment.range(14), false)->is_past_last_batch);
}

TEST_F(SegmentObjects, DetectEachFlippedBitOfABatchInBothDirections) {
  ASSERT_TRUE(segment.upload_to(*store));
  for (std::size_t bit = 0; bit < 8 * segment.batch_bytes; ++bit) {
    SCOPED_TRACE(bit);
    SampleSegment damaged = segment;
    damaged.log[3 * segment.batch_bytes + bit / 8] ^= std::byte{1} << (bit % 8);
    ASSERT_EQ(damaged.upload_to(*store).error().offset, 6);
    objects->ending_with(".log") = damaged.log;
    open();
    ASSERT_EQ(read(7), failure(Kind::damaged));
    ASSERT_EQ(read(0), segment.batches(0, 3));
    ASSERT_EQ(read(6), failure(Kind::damaged));
    ASSERT_EQ(read(10), segment.batches(5));
  }
  EXPECT_EQ(read(8), segment.batches(4));
}

TEST_F(SegmentObjects, SkipNoRecordBecauseOfADamagedIndex) {
  const SampleSegment intact = segment;
  for (const auto index : {&SampleSegment::offset_index, &SampleSegment::time_index}) {
    for (std::size_t bit = 0; bit < 8 * (intact.*index).size(); ++bit) {
      segment = intact;
      (segment.*index)[bit / 8] ^= std::byte{1} << (bit % 8);
      open();
      ASSERT_TRUE(segment.upload_to(*store));
      for (const int from : {3, 10, 19}) {
        ASSERT_EQ(read(from), segment.batches(from / 2)) << bit;
        ASSERT_EQ(find(1000 + from), from) << bit;
      }
    }
  }
}

TEST_F(SegmentObjects, NeedTheIndexesOnlyForTransactions) {
  ASSERT_TRUE(
      segment.upload_to(*store, {.transaction_index = SampleSegment::slice_of(OwnedBytes(AbortedTxn::kBytes))}));
  objects->ending_with(".indexes").back() = std::byte{1};
  EXPECT_EQ(store->aborted(segment.address).error().kind, Kind::damaged);
  objects->objects.erase(objects->objects.begin());
  EXPECT_EQ(read(9), segment.batches(4));
}

TEST_F(SegmentObjects, CarryBatchesThatAreLargerThanTheirBuffers) {
  segment = SampleSegment(1, 9 << 20);
  open({.compresses = true, .chunk_cache_bytes = 0});
  EXPECT_FALSE(segment.upload_to(*store, {.admit = [](std::size_t) { return false; }}));
  ASSERT_TRUE(segment.upload_to(*store));
  EXPECT_TRUE(read(1) == segment.batches(0));
}

TEST_F(SegmentObjects, StayEncryptedAtRest) {
  const auto slot = testing::slot_with(testing::test_key());
  RemoteRange range = segment.range(0);
  range.cipher = std::make_shared<LogCipher>(LogCipher(slot, {}, {}, {}).bound_to(*testing::test_key()));
  const SampleSegment plain = segment;
  EXPECT_EQ(segment.upload_to(*store, {.is_encrypted_at_rest = true}).error().kind, Kind::damaged);
  ASSERT_TRUE(segment.upload_to(*store));
  EXPECT_EQ(read(segment, range), plain.batches(0));

  WriteKey key;
  segment.log = *range.cipher->encrypt(plain.log, key);
  open({.compresses = true});
  ASSERT_TRUE(segment.upload_to(*store, {.is_encrypted_at_rest = true}));
  EXPECT_EQ(objects->ending_with(".log"), segment.log);
  EXPECT_EQ(read(segment, range), plain.batches(0));
  EXPECT_EQ((*store->find(segment.address, range, 1005, {}))->offset, Offset{5});
  EXPECT_EQ(read(0), failure(Kind::no_key));
  RemoteRange as_stored = segment.range(0);
  as_stored.skips_decryption = true;
  EXPECT_EQ(read(segment, as_stored), as_text(segment.log));
  objects->ending_with(".log")[70] ^= std::byte{1};
  EXPECT_EQ(read(segment, as_stored), failure(Kind::damaged));
  objects->ending_with(".log") = segment.log;
  slot->exchange(nullptr);
  EXPECT_EQ(read(segment, range), failure(Kind::no_key));
  std::ranges::copy(plain.log, objects->ending_with(".log").begin());
  EXPECT_EQ(read(segment, range), failure(Kind::damaged));
  EXPECT_EQ(read(segment, as_stored), failure(Kind::damaged));
}

TEST_F(SegmentObjects, LimitTheMemoryOfReturnedRecords) {
  open({.returned_bytes_max = 64 * 4096});
  ASSERT_TRUE(segment.upload_to(*store));
  std::vector<RemoteBatches> held;
  const auto fill = [&](const std::string& tenant) {
    segment.address.tenant = tenant;
    while (const auto batches = store->read(segment.address, segment.range(0), false)) held.push_back(*batches);
    return held.size();
  };
  EXPECT_EQ(fill("a"), 16U);
  EXPECT_EQ(fill("b"), 28U);
  for (int i = 0; i < 100; ++i) EXPECT_LE(fill(std::to_string(i)), 64U);
  EXPECT_EQ(read(0), failure(Kind::busy));
  held.clear();
  EXPECT_EQ(fill(""), 48U);
}

TEST_F(SegmentObjects, AreReadAheadInParallel) {
  objects->is_remote = true;
  std::vector<SampleSegment> segments;
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(segments.emplace_back(10, 20, Offset{20 * i}).upload_to(*store));
  EXPECT_EQ(read(segments[0], segments[0].range(0)), segments[0].batches(0));
  std::latch all_at_once(9);
  objects->before_read = [&](const std::string&) { all_at_once.arrive_and_wait(); };
  for (int i = 1; i < 10; ++i) {
    RemoteRange range = segments[i].range(std::int64_t{20} * i);
    for (int next = i + 1; next < 10; ++next) range.following.push_back(segments[next].address.segment);
    EXPECT_EQ(read(segments[i], range), segments[i].batches(0));
  }
  store.reset();
  EXPECT_EQ(objects->bytes_read, 10 * segment.log.size());
}

TEST_F(SegmentObjects, AreDownloadedOnceFor128PartitionsWithACacheOnDisk) {
  for (const bool compresses : {true, false}) {
    objects = std::make_shared<MemoryObjects>();
    objects->is_remote = true;
    open({.compresses = compresses, .chunk_cache_bytes = 1 << 20, .disk_cache_path = ::testing::TempDir()});
    std::vector<SampleSegment> segments;
    for (int i = 0; i < 128; ++i) {
      segments.emplace_back(20, 1000, Offset{100 * i}).address.partition.partition = PartitionId{i};
      ASSERT_TRUE(segments.back().upload_to(*store));
    }
    for (int batch = 0; batch < 20; ++batch)
      for (const SampleSegment& one : segments)
        ASSERT_EQ(read(one, one.range(one.address.segment.start_offset.value + 2 * batch, 1)), one.batches(batch, 1));
    std::size_t stored_bytes = 0;
    for (const auto& [name, bytes] : objects->objects) stored_bytes += name.ends_with(".log") ? bytes.size() : 0;
    EXPECT_LE(objects->bytes_read, stored_bytes * 12 / 10);
  }
}

TEST_F(SegmentObjects, AreNotReadRepeatedlyForAHundredReadersWithASmallCache) {
  objects->is_remote = true;
  open({.chunk_cache_bytes = 1 << 20});
  std::vector<SampleSegment> segments;
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(segments.emplace_back(20, 1000, Offset{100 * i}).upload_to(*store));
  for (int batch = 0; batch < 20; ++batch) {
    for (const SampleSegment& one : segments) {
      ASSERT_EQ(read(one, one.range(one.address.segment.start_offset.value + 2 * batch, one.batch_bytes)),
                one.batches(batch, 1));
    }
  }
  EXPECT_LT(objects->bytes_read, 2 * segments.size() * segments[0].log.size());
}

}  // namespace
}  // namespace muir::storage
