#include "server/replica/partitions/known_offsets.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(KnownOffsets, ARemovedNameIsOutdatedUntilEveryFileIsWrittenWithoutIt) {
  const storage::PartitionName name{"t", PartitionId{0}};
  const LogOffsets offsets{Offset{9}, Offset{5}, Offset{8}};
  KnownOffsets known;
  known.set(name, offsets);
  EXPECT_EQ(known.content_of(OffsetFile::recovery_points).at(name), Offset{9});
  EXPECT_EQ(known.content_of(OffsetFile::log_start_offsets).at(name), Offset{5});
  EXPECT_EQ(known.content_of(OffsetFile::high_watermarks).at(name), Offset{8});
  const std::uint64_t before = known.removals();

  known.remove(name);
  known.set(name, offsets);  // They were read before the removal.
  EXPECT_FALSE(known.contains(name));
  for (const OffsetFile file : kOffsetFiles) known.note_written(file, before);  // These writes began before it.

  for (const OffsetFile file : kOffsetFiles) {
    EXPECT_TRUE(known.is_outdated(name));
    known.note_written(file, known.removals());
  }
  EXPECT_FALSE(known.is_outdated(name));
}

}  // namespace
}  // namespace muir::server
