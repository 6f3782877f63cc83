#include "storage/log/recovery/synced_damage.h"

#include <gtest/gtest.h>

#include "storage/disk/memory_file.h"
#include "storage/log/batches_testing.h"

namespace muir::storage {
namespace {

// Returns where the damage ends in a file of zeros that are followed by batches of one record.
Offset end_of_zeros_before(std::initializer_list<std::int64_t> base_offsets, bool may_skip_offsets) {
  OwnedBytes bytes(100);
  for (const std::int64_t offset : base_offsets)
    std::ranges::copy(testing::make_batch({.records = 1, .base_offset = offset}), std::back_inserter(bytes));
  const auto file = std::make_shared<MemoryFile>(bytes.size());
  std::ranges::copy(bytes, file->bytes().begin());
  const auto size = static_cast<std::uint32_t>(bytes.size());
  const Offset skips_end = may_skip_offsets ? kSkipsAnywhere : Offset{0};
  const auto damage = find_end_of_damage(file, 0, size, Offset{9}, Offset{30}, skips_end).run_inline();
  return damage && *damage ? (*damage)->next.header.base_offset : kNoOffset;
}

TEST(SyncedDamage, IncludesABatchWithARaisedOffset) {
  for (const bool is_compacted : {false, true}) {
    EXPECT_EQ(end_of_zeros_before({20, 17, 18}, is_compacted), Offset{17});
    EXPECT_EQ(end_of_zeros_before({30, 29}, is_compacted), Offset{29});
  }
}

TEST(SyncedDamage, IncludesABatchWithALoweredOffsetUnlessCompactionExplainsIt) {
  EXPECT_EQ(end_of_zeros_before({16, 21, 22}, false), Offset{21});
  EXPECT_EQ(end_of_zeros_before({16, 21, 22}, true), Offset{16});
}

TEST(SyncedDamage, EndsBeforeABatchWhoseSuccessorHasTheWrongOffset) {
  EXPECT_EQ(end_of_zeros_before({20, 17, 22}, false), Offset{20});
  EXPECT_EQ(end_of_zeros_before({16, 21, 18}, false), Offset{16});
}

}  // namespace
}  // namespace muir::storage
