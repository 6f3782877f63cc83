#include "storage/objects/disk_chunk_cache.h"

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

namespace muir::storage {
namespace {

void write_chunk(DiskChunkCache& cache, std::uint64_t position, std::string_view text) {
  cache.write({Uuid(), position}, as_bytes(text));
}

std::string cached_chunk(DiskChunkCache& cache, std::uint64_t position, std::size_t size) {
  OwnedBytes bytes(size);
  return cache.read({Uuid(), position}, bytes) ? std::string(as_text(bytes)) : "miss";
}

TEST(DiskChunkCache, ReplacesTheOldestChunksAndSharesItsDirectory) {
  DiskChunkCache cache(::testing::TempDir(), 8, 0);
  DiskChunkCache other(::testing::TempDir(), 8, 0);
  write_chunk(other, 0, "xyz");
  std::uint64_t position = 0;
  for (const char* text : {"aaa", "bb", "ccc", "dddd", "too large"}) write_chunk(cache, position++, text);
  position = 0;
  std::string found;
  for (const int size : {3, 2, 3, 4, 9}) found += cached_chunk(cache, position++, size) + " ";
  EXPECT_EQ(found, "miss miss ccc dddd miss ");
  cache.erase(Uuid());
  EXPECT_EQ(cached_chunk(cache, 2, 3), "miss");
  EXPECT_EQ(cached_chunk(other, 0, 3), "xyz");
}

TEST(DiskChunkCache, MissesIfItsDirectoryIsFullOrUnwritable) {
  DiskChunkCache full(::testing::TempDir(), 8, INT64_MAX);
  DiskChunkCache unwritable("/dev/null", 8, 0);
  for (DiskChunkCache* cache : {&full, &unwritable}) {
    write_chunk(*cache, 0, "a");
    EXPECT_EQ(cached_chunk(*cache, 0, 1), "miss");
  }
}

TEST(DiskChunkCache, MissesIfItsFileIsDamaged) {
  DiskChunkCache cache(::testing::TempDir(), 8, 0);
  for (const char* damaged : {"abd", "ab"}) {
    write_chunk(cache, 0, "abc");
    EXPECT_EQ(cached_chunk(cache, 0, 3), "abc");
    for (const auto& link : std::filesystem::directory_iterator("/proc/self/fd"))
      if (read_symlink(link).filename().string().starts_with("muir-chunks-")) std::ofstream(link.path()) << damaged;
    EXPECT_EQ(cached_chunk(cache, 0, 3), "miss");
  }
}

TEST(DiskChunkCache, LimitsItsEntries) {
  DiskChunkCache cache(::testing::TempDir(), 1 << 20, 0);
  for (std::size_t position = 0; position <= DiskChunkCache::kEntriesMax; ++position) write_chunk(cache, position, "a");
  EXPECT_EQ(cached_chunk(cache, 0, 1), "miss");
  EXPECT_EQ(cached_chunk(cache, 1, 1), "a");
}

}  // namespace
}  // namespace muir::storage
