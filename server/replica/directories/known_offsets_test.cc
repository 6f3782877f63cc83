#include "server/replica/directories/known_offsets.h"

#include <random>

#include <gtest/gtest.h>

namespace muir::server {
namespace {

storage::OffsetCheckpoint entries_in(KnownOffsets& known, OffsetFile file) {
  return storage::parse_offset_checkpoint(known.text_of(file).text).value();
}

TEST(KnownOffsets, ARemovedNameIsOutdatedUntilEveryFileIsWrittenWithoutIt) {
  const storage::PartitionName name{"t", PartitionId{0}};
  const LogOffsets offsets{Offset{9}, Offset{5}, Offset{8}};
  KnownOffsets known;
  known.set(name, offsets);
  EXPECT_EQ(entries_in(known, OffsetFile::recovery_points).at(name), Offset{9});
  EXPECT_EQ(entries_in(known, OffsetFile::log_start_offsets).at(name), Offset{5});
  EXPECT_EQ(entries_in(known, OffsetFile::high_watermarks).at(name), Offset{8});
  std::map<OffsetFile, KnownOffsets::Text> before;
  for (const OffsetFile file : kOffsetFiles) before[file] = known.text_of(file);

  known.remove(name);
  EXPECT_FALSE(known.set(name, offsets));  // They were read before the removal.
  EXPECT_FALSE(known.contains(name));
  for (const OffsetFile file : kOffsetFiles) known.note_written(file, before[file]);  // These writes began before it.

  for (const OffsetFile file : kOffsetFiles) {
    EXPECT_TRUE(known.is_outdated(name));
    EXPECT_TRUE(known.has_changed(file));
    known.note_written(file, known.text_of(file));
  }
  EXPECT_FALSE(known.is_outdated(name));
}

TEST(KnownOffsets, OneChangedOffsetFormatsOneBlockOfOneFile) {
  KnownOffsets known;
  for (int index = 0; index < 10'000; ++index) known.set({"t", PartitionId{index}}, {});
  for (const OffsetFile file : kOffsetFiles) known.note_written(file, known.text_of(file));
  const storage::PartitionName busy{"t", PartitionId{5'000}};

  known.set(busy, {Offset{0}, Offset{0}, Offset{7}});

  EXPECT_FALSE(known.has_changed(OffsetFile::recovery_points));
  EXPECT_FALSE(known.has_changed(OffsetFile::log_start_offsets));
  EXPECT_TRUE(known.has_changed(OffsetFile::high_watermarks));
  EXPECT_TRUE(known.format_block(OffsetFile::high_watermarks));
  EXPECT_FALSE(known.format_block(OffsetFile::high_watermarks));
  const auto entries = entries_in(known, OffsetFile::high_watermarks);
  EXPECT_EQ(entries.size(), 10'000U);
  EXPECT_EQ(entries.at(busy), Offset{7});
}

void check_text_after_random_changes(unsigned seed) {
  SCOPED_TRACE(seed);
  std::mt19937 random(seed);
  KnownOffsets known;
  storage::OffsetCheckpoint starts;
  for (int round = 0; round < 30; ++round) {
    for (int change = 0; change < 200; ++change) {
      const storage::PartitionName name{"t", PartitionId{static_cast<std::int32_t>(random() % 1000)}};
      const Offset start{static_cast<std::int64_t>(random() % 3)};
      starts.erase(name);
      if (random() % 4 == 0) {
        known.remove(name);
      } else if (known.set(name, {start, start, start}) && start > Offset{0}) {
        starts[name] = start;
      }
    }
    ASSERT_EQ(entries_in(known, OffsetFile::log_start_offsets), starts);
    for (const OffsetFile file : kOffsetFiles) known.note_written(file, known.text_of(file));
  }
}

TEST(KnownOffsets, TheTextHasExactlyTheLogsThatAreLeftAfterRandomChanges) {
  for (unsigned seed = 0; seed < 3; ++seed) check_text_after_random_changes(seed);
}

}  // namespace
}  // namespace muir::server
