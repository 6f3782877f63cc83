#include "wire/record/legacy_conversion.h"

#include <gtest/gtest.h>

#include "wire/record/batch_builder.h"
#include "wire/record/legacy_messages_testing.h"
#include "wire/record/legacy_records.h"

namespace muir::wire {
namespace {

using enum CompressionType;
using Offsets = std::vector<std::int64_t>;

constexpr std::size_t kNoLimit = 1 << 30;

OwnedBytes concatenated(std::initializer_list<OwnedBytes> parts) {
  OwnedBytes all;
  for (const OwnedBytes& part : parts) all.insert(all.end(), part.begin(), part.end());
  return all;
}

OwnedBytes batch_at(const Offsets& offsets, BatchOptions options = {}, std::size_t value_bytes = 100) {
  options.base_offset = Offset{offsets.front()};
  BatchBuilder builder(options);
  const std::string value(value_bytes, 'v');
  for (const std::int64_t offset : offsets)
    EXPECT_TRUE(builder.append_at(Offset{offset}, {.timestamp = 1000 + offset, .value = as_bytes(value)}));
  return builder.build().value();
}

// Returns what an old consumer reads.
Offsets offsets_in(const Result<OldMessages>& converted) {
  Offsets offsets;
  LegacyRecordReader reader;
  for (ByteView rest = converted.value().bytes; !rest.empty();) {
    const LegacyBatchView message = LegacyBatchView::parse(rest).value();
    EXPECT_TRUE(message.crc_is_valid());
    const auto records = reader.read(message, kNoLimit).value();
    for (const RecordView& record : records) {
      offsets.push_back(record.offset.value);
      EXPECT_EQ(record.timestamp, message.magic() == 0 ? kNoTimestamp : 1000 + record.offset.value);
    }
    rest = rest.subspan(message.size_bytes());
  }
  return offsets;
}

TEST(UpConversion, MakesOneBatchOfPlainMessagesAndIgnoresTheirOffsets) {
  const OwnedBytes messages = concatenated({testing::make_old(1, {7, "k", std::nullopt, 5}),
                                            testing::make_old(1, {-1, std::nullopt, "v", 9}), OwnedBytes(5)});
  BatchBuilder expected({});
  ASSERT_TRUE(expected.append({.timestamp = 5, .key = as_bytes("k")}));
  ASSERT_TRUE(expected.append({.timestamp = 9, .value = as_bytes("v")}));

  EXPECT_EQ(to_current_format(messages, kNoLimit).value(), expected.build().value());
}

TEST(UpConversion, KeepsTheCodecOfAWrapperWithinTheLimit) {
  for (const CompressionType codec : {gzip, snappy, lz4}) {
    const OwnedBytes wrapper = testing::make_old_wrapper(0, codec, {{3, "a", std::string(2000, 'x')}, {0, "b", "y"}});
    const OwnedBytes batch = to_current_format(wrapper, kNoLimit).value();

    EXPECT_EQ(BatchView::parse(batch)->compression(), codec);
    EXPECT_EQ(BatchView::parse(batch)->record_count(), 2);
    EXPECT_EQ(to_current_format(wrapper, 1000).error(), RecordErrc::decompressed_too_large);
  }
}

TEST(UpConversion, RejectsWhatCannotBeOneBatch) {
  const OwnedBytes plain = testing::make_old(1, {0, "k", "v"});
  const OwnedBytes wrapper = testing::make_old_wrapper(1, gzip, {{0, "k", "v"}});
  for (const OwnedBytes& messages : {concatenated({plain, wrapper}), concatenated({wrapper, plain}),
                                     concatenated({plain, testing::make_old(0, {0, "k", "v"})})})
    EXPECT_EQ(to_current_format(messages, kNoLimit).error(), RecordErrc::bad_record_count);
  OwnedBytes damaged = plain;
  damaged.back() ^= std::byte{1};
  EXPECT_EQ(to_current_format(damaged, kNoLimit).error(), RecordErrc::crc_mismatch);
}

TEST(DownConversion, KeepsOffsetsWithGapsAndDropsEarlierRecordsOnlyIfTheyArePlain) {
  for (const std::int8_t magic : {std::int8_t{0}, std::int8_t{1}}) {
    for (const CompressionType codec : {none, gzip, snappy, lz4}) {
      const auto converted =
          to_old_format(batch_at({4, 6, 9}, {.compression = {codec, {}}}), magic, Offset{5}, kNoLimit);
      EXPECT_EQ(offsets_in(converted), codec == none ? (Offsets{6, 9}) : (Offsets{4, 6, 9}));
    }
  }
}

TEST(DownConversion, SaysWhereToContinueAfterMarkersAndCompactedRecords) {
  const OwnedBytes batches = concatenated(
      {batch_at({2}, {.compression = {gzip, {}}, .last_offset = Offset{4}}), batch_at({5}, {.is_control = true})});
  const auto converted = to_old_format(batches, 1, Offset{3}, kNoLimit);

  EXPECT_EQ(offsets_in(converted), Offsets());
  EXPECT_EQ(converted->end_offset, Offset{6});
}

TEST(DownConversion, EndsBeforeZstd) {
  const OwnedBytes last = batch_at({1}, {.compression = {zstd, {}}});

  EXPECT_EQ(offsets_in(to_old_format(concatenated({batch_at({0}), last}), 1, Offset{0}, kNoLimit)), Offsets{0});
  EXPECT_EQ(to_old_format(last, 1, Offset{1}, kNoLimit).error(), RecordErrc::unknown_compression);
}

TEST(DownConversion, DeliversAHugeBatchInParts) {
  const OwnedBytes batch = batch_at({0, 1, 2, 3, 4, 5}, {.compression = {lz4, {}}}, kConvertedBatchBytesMax / 3);

  EXPECT_EQ(offsets_in(to_old_format(batch, 1, Offset{0}, kNoLimit)), (Offsets{0, 1, 2}));
  EXPECT_EQ(offsets_in(to_old_format(batch, 1, Offset{5}, kNoLimit)).back(), 5);
  EXPECT_EQ(to_old_format(batch, 1, Offset{0}, 1 << 20).error(), RecordErrc::decompressed_too_large);
}

TEST(DownConversion, ConvertsStoredMessagesOnlyIfTheyAreTooNew) {
  const OwnedBytes stored = testing::make_old_wrapper(1, gzip, {{7, "a", "x", 1007}, {8, "b", "y", 1008}});

  EXPECT_EQ(to_old_format(stored, 1, Offset{7}, kNoLimit)->bytes, stored);
  const auto older = to_old_format(stored, 0, Offset{7}, kNoLimit);
  EXPECT_EQ(LegacyBatchView::parse(older->bytes)->magic(), 0);
  EXPECT_EQ(offsets_in(older), (Offsets{7, 8}));
}

}  // namespace
}  // namespace muir::wire
