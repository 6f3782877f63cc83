#include "server/broker/links/copying/fetched_batches.h"

#include <gtest/gtest.h>

#include "server/broker/links/copying/copy_limits.h"
#include "wire/record/batch_builder.h"

namespace muir::server {
namespace {

// Returns a batch of two records for each base offset.
OwnedBytes pairs_at(const std::vector<std::int64_t>& offsets, std::string_view value = "v") {
  OwnedBytes all;
  for (const std::int64_t offset : offsets) {
    wire::BatchBuilder builder(wire::BatchOptions{});
    for (int i = 0; i < 2; ++i) CHECK(builder.append({.timestamp = 1, .value = as_bytes(value)}));
    OwnedBytes batch = *builder.build();
    wire::set_base_offset(batch, Offset{offset});
    all.insert(all.end(), batch.begin(), batch.end());
  }
  return all;
}

LinkResult<CopyPiece> first_piece(ByteView records, std::int64_t from = 0) { return take_piece(records, Offset{from}); }

TEST(FetchedBatches, SkipsKnownBatchesAndACutOne) {
  OwnedBytes records = pairs_at({0, 2, 4, 6});
  records.pop_back();
  const auto piece = first_piece(records, 3);
  EXPECT_EQ(piece->begin, Offset{2});
  EXPECT_EQ(piece->end, Offset{6});
  EXPECT_TRUE(std::ranges::equal(piece->bytes, pairs_at({2, 4})));
  EXPECT_FALSE(piece->has_gaps);
  EXPECT_TRUE(first_piece(records, 6)->bytes.empty());
}

TEST(FetchedBatches, NoticesGaps) {
  EXPECT_TRUE(first_piece(pairs_at({0, 3}))->has_gaps);
  EXPECT_TRUE(first_piece(empty_batch(Offset{0}, Offset{9}, Epoch{1}))->has_gaps);
  EXPECT_EQ(first_piece(empty_batch(Offset{0}, Offset{9}, Epoch{1}))->end, Offset{9});
}

TEST(FetchedBatches, LimitsTheOffsetsBytesAndBatchesOfAPiece) {
  EXPECT_EQ(first_piece(pairs_at({0, std::int64_t{1} << 31}))->end, Offset{2});
  EXPECT_EQ(first_piece(pairs_at({0, 2}, std::string(CopyPiece::kBytesMax, 'v')))->end, Offset{2});
  std::vector<std::int64_t> offsets;
  while (offsets.size() <= CopyPiece::kBatchesMax) offsets.push_back(2 * std::ssize(offsets));
  EXPECT_EQ(first_piece(pairs_at(offsets))->end, Offset{offsets.back()});
}

TEST(FetchedBatches, RejectsImpossibleOffsets) {
  EXPECT_FALSE(first_piece(pairs_at({0, 1})));
  EXPECT_FALSE(first_piece(pairs_at({-5})));
  EXPECT_FALSE(first_piece(pairs_at({kSourceOffsetMax.value + 1})));
}

TEST(FetchedBatches, OnlyOtherRecordsAtTheSameOffsetContradict) {
  EXPECT_FALSE(contradicts(pairs_at({4, 6}), pairs_at({4})));
  EXPECT_FALSE(contradicts(pairs_at({6}), pairs_at({4})));
  EXPECT_TRUE(contradicts(pairs_at({5}), pairs_at({4})));
  EXPECT_TRUE(contradicts(pairs_at({4}, "w"), pairs_at({4})));
}

TEST(CopyMemory, GivesEachFetchItsMinimumAndSharesTheRest) {
  CopyMemory memory;
  std::vector<std::int32_t> sizes(100);
  std::int64_t shared = 0;
  for (std::int32_t& size : sizes) {
    size = memory.reserve(CopyMemory::kFetchBytesMax);
    shared += size - CopyMemory::kFetchBytesMin;
  }
  EXPECT_LE(shared, CopyMemory::kSharedBytes);
  EXPECT_EQ(sizes.back(), CopyMemory::kFetchBytesMin);
  for (const std::int32_t size : sizes) memory.release(size);
  EXPECT_EQ(memory.reserve(CopyMemory::kFetchBytesMax), CopyMemory::kFetchBytesMax);
}

}  // namespace
}  // namespace muir::server
