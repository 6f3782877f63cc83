#include "storage/disk/dry_run_disk.h"

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>

#include <gtest/gtest.h>

namespace muir::storage {
namespace {

using Names = std::vector<std::string>;

class DryRun : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(root_.data()), nullptr);
    std::ofstream(root_ + "/a") << "0123456789";
  }

  void TearDown() override { std::filesystem::remove_all(root_); }

  std::string real_text(const std::string& name) const {
    std::ifstream file(root_ + name);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  std::string text(const std::string& name) {
    std::string read(100, '?');
    const FilePtr file = *disk_.open(root_ + name, OpenMode::read).get();
    read.resize(*file->read(0, std::as_writable_bytes(std::span(read))).get());
    return read;
  }

  static bool write(File& file, std::uint64_t position, std::string_view bytes) {
    const std::array<ByteView, 1> parts{std::as_bytes(std::span(bytes))};
    return file.write(position, parts).get().has_value();
  }

  std::string root_ = ::testing::TempDir() + "dry-run-XXXXXX";
  DryRunDisk disk_;
};

TEST_F(DryRun, ReadsItsOwnWritesOverTheRealBytes) {
  const FilePtr file = *disk_.open(root_ + "/a", OpenMode::read_write).get();
  ASSERT_TRUE(write(*file, 2, "abcd"));
  ASSERT_TRUE(file->truncate(4).get());
  ASSERT_TRUE(write(*file, 7, "x"));
  EXPECT_EQ(text("/a"), std::string("01ab\0\0\0x", 8));
  EXPECT_EQ(real_text("/a"), "0123456789");
}

TEST_F(DryRun, KeepsTheSizeOfAFileThatGrows) {
  EXPECT_EQ(text("/a"), "0123456789");
  std::ofstream(root_ + "/a", std::ios::app) << "more";
  EXPECT_EQ(text("/a"), "0123456789");
}

TEST_F(DryRun, ChangesNamesOnlyInMemory) {
  ASSERT_TRUE(disk_.create_directory(root_ + "/new/deep").get());
  ASSERT_TRUE(disk_.rename(root_ + "//a", root_ + "/new/b").get());
  ASSERT_TRUE(disk_.lock(root_ + "/.lock").get());
  EXPECT_EQ(*disk_.list(root_ + "/").get(), (Names{".lock", "new"}));
  EXPECT_EQ(*disk_.list(root_ + "/new").get(), (Names{"b", "deep"}));
  EXPECT_EQ(text("/new/b"), "0123456789");
  EXPECT_FALSE(disk_.open(root_ + "/a", OpenMode::read).get());
  EXPECT_EQ(*PosixDisk().list(root_).get(), Names{"a"});
}

}  // namespace
}  // namespace muir::storage
