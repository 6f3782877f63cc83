#include "storage/log/segment_repair.h"

#include <gtest/gtest.h>

#include "storage/log/batches_testing.h"

namespace muir::storage {
namespace {

using testing::LogBench;

const std::string kFile = "/data/t-0/00000000000000000000.log";
const std::vector<int> kAllOffsets{0, 1, 2, 3, 4};
constexpr std::size_t kBatchBytes = 78;
constexpr std::size_t kInRecords = 70;

// A replica with one closed segment, which has a batch of one record at each of `offsets`.
struct Replica : LogBench {
  explicit Replica(const std::vector<int>& offsets = kAllOffsets, std::int32_t epoch = 0) {
    open();
    for (const int offset : offsets)
      EXPECT_TRUE(replicate(testing::make_batch(
          {.timestamp = testing::kTestTime + offset, .base_offset = offset, .leader_epoch = epoch})));
    EXPECT_TRUE(log->appender().roll().run_inline());
    close();
    original = disk.content(kFile);
    EXPECT_EQ(original.size(), offsets.size() * kBatchBytes);
    open(true);
  }

  // Returns two batches at a time.
  Task<OwnedBytes> fetch(Offset from) {
    auto bytes = read(from, 2 * kBatchBytes);
    co_return bytes ? std::move(*bytes) : OwnedBytes{};
  }

  SegmentRepair::Source source() {
    return [this](Offset from) { return fetch(from); };
  }

  void garble(std::size_t begin, std::size_t end) {
    for (std::size_t at = begin; at < end; ++at) disk.flip_bit(kFile, at, 6);
  }

  bool is_intact() const { return disk.content(kFile) == original; }

  OwnedBytes original;
};

Result<void> finish(SegmentRepair repair) {
  while (!repair.is_finished())
    if (auto done = repair.step().run_inline(); !done) return done;
  return ok();
}

TEST(SegmentRepair, RestoresEveryFlippedBit) {
  Replica other;
  for (std::size_t bit = 0; bit < 8 * other.original.size(); ++bit) {
    const std::size_t in_batch = bit / 8 % kBatchBytes;
    if (in_batch >= 12 && in_batch < 16) continue;  // No check covers the leader epoch.
    Replica damaged;
    damaged.disk.flip_bit(kFile, bit / 8, static_cast<int>(bit % 8));
    ASSERT_TRUE(finish(damaged.log->begin_repair(kFile, {other.source()}))) << "bit " << bit;
    ASSERT_TRUE(damaged.is_intact()) << "bit " << bit;
  }
}

TEST(SegmentRepair, RestoresDamageAcrossBatchesDurably) {
  Replica other, damaged;
  damaged.garble(kInRecords, 4 * kBatchBytes + 30);
  ASSERT_FALSE(damaged.read(Offset{0}));

  ASSERT_TRUE(finish(damaged.log->begin_repair(kFile, {other.source()})));

  EXPECT_EQ(damaged.read(Offset{0}).value(), damaged.original);
  damaged.crash();
  EXPECT_TRUE(damaged.is_intact());
}

TEST(SegmentRepair, UsesTheNextSourceIfOneHasTheSameDamage) {
  Replica good, bad, damaged;
  for (Replica* replica : {&bad, &damaged}) replica->garble(kInRecords, kInRecords + 1);

  EXPECT_EQ(finish(damaged.log->begin_repair(kFile, {bad.source()})).error(), Errc::corrupt_batch);
  EXPECT_TRUE(finish(damaged.log->begin_repair(kFile, {bad.source(), good.source()})));
  EXPECT_TRUE(damaged.is_intact());
}

TEST(SegmentRepair, TakesNothingOfADivergedReplica) {
  Replica diverged(kAllOffsets, 1), damaged;
  damaged.garble(kInRecords, kInRecords + 1);
  const OwnedBytes before = damaged.disk.content(kFile);

  EXPECT_EQ(finish(damaged.log->begin_repair(kFile, {diverged.source()})).error(), Errc::corrupt_batch);
  EXPECT_EQ(damaged.disk.content(kFile), before);
}

TEST(SegmentRepair, FindsTheBatchInAReplicaThatHasCompactedLess) {
  Replica other, damaged({0, 2, 4});
  damaged.garble(kBatchBytes + kInRecords, kBatchBytes + kInRecords + 1);

  EXPECT_TRUE(finish(damaged.log->begin_repair(kFile, {other.source()})));
  EXPECT_TRUE(damaged.is_intact());
}

TEST(SegmentRepair, DoesNotPutAnotherBatchOfTheSameSizeIntoACompactedLog) {
  Replica other, damaged({0, 2, 4});
  damaged.garble(kBatchBytes, 2 * kBatchBytes);
  const OwnedBytes before = damaged.disk.content(kFile);

  EXPECT_EQ(finish(damaged.log->begin_repair(kFile, {other.source()})).error(), Errc::corrupt_batch);
  EXPECT_EQ(damaged.disk.content(kFile), before);
}

TEST(SegmentRepair, IgnoresDamageInDeletedRecords) {
  Replica other, damaged;
  for (Replica* replica : {&other, &damaged})
    ASSERT_TRUE(replica->log->retention().increment_log_start_offset(Offset{2}).run_inline());
  damaged.garble(kInRecords, kInRecords + 1);
  damaged.garble(3 * kBatchBytes, 4 * kBatchBytes);

  EXPECT_TRUE(finish(damaged.log->begin_repair(kFile, {other.source()})));
  EXPECT_EQ(damaged.read(Offset{2}).value(), other.read(Offset{2}).value());
}

TEST(SegmentRepair, HoldsNoMoreThanItsLimitInMemory) {
  Replica other, damaged;
  damaged.garble(kBatchBytes, 4 * kBatchBytes);

  EXPECT_EQ(finish(damaged.log->begin_repair(kFile, {other.source()}, 2 * kBatchBytes)).error(), Errc::corrupt_batch);
  EXPECT_TRUE(finish(damaged.log->begin_repair(kFile, {other.source()}, 3 * kBatchBytes)));
}

TEST(SegmentRepair, WritesNothingIfTheLogIsTruncatedDuringTheFetch) {
  Replica other, damaged;
  damaged.garble(3 * kBatchBytes + kInRecords, 4 * kBatchBytes);
  const auto truncating = [&](Offset from) {
    EXPECT_TRUE(damaged.log->truncator().truncate_to(Offset{1}).run_inline());
    return other.fetch(from);
  };

  EXPECT_EQ(finish(damaged.log->begin_repair(kFile, {truncating})).error(), Errc::segments_changed);
  EXPECT_EQ(damaged.disk.content(kFile).size(), kBatchBytes);
}

}  // namespace
}  // namespace muir::storage
