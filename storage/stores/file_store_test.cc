#include "storage/stores/file_store.h"

#include <filesystem>
#include <fstream>
#include <set>

#include <gtest/gtest.h>

#include "storage/stores/rate_limited_store.h"
#include "wire/base/uuid.h"

namespace muir::storage {
namespace {

using enum StoreError::Kind;

class StoreOfFiles : public ::testing::Test {
 protected:
  StoreOfFiles() { std::filesystem::create_directories(root_); }
  ~StoreOfFiles() override { std::filesystem::remove_all(root_.parent_path()); }

  // `at_end` is called in place of the end of the source.
  StoreResult<std::uint64_t> put(
      const std::string& name, std::string_view text, const ObjectStore::Source& at_end = [] { return ByteView(); }) {
    return store_->put(name, [&]() -> StoreResult<ByteView> {
      if (text.empty()) return at_end();
      return as_bytes(std::exchange(text, ""));
    });
  }

  std::set<std::string> names(const std::string& prefix) {
    std::set<std::string> found;
    EXPECT_TRUE(store_->list(prefix, [&](const ObjectInfo& object) { found.insert(object.name); }));
    return found;
  }

  std::filesystem::path root_ = ::testing::TempDir() + "/" + Uuid::random().to_string() + "/root";
  std::shared_ptr<ObjectStore> store_ = open_file_store(root_.string() + "/");
};

TEST_F(StoreOfFiles, ReadsRangesWithinLimits) {
  ASSERT_EQ(*put("a/b/c", "hello"), 5U);
  OwnedBytes bytes(3);
  ASSERT_TRUE(store_->read("a/b/c", 2, bytes));
  EXPECT_EQ(as_text(bytes), "llo");
  EXPECT_EQ(store_->read("a/b/c", 3, bytes).error().kind, damaged);
  EXPECT_EQ(store_->get("a/b/c", 4).error().kind, damaged);
  EXPECT_EQ(store_->get("a/b/d", 4).error().kind, not_found);
}

TEST_F(StoreOfFiles, ListsByAnyPrefix) {
  for (const char* name : {"a/bc/d", "a/b", "a/c", "e"}) ASSERT_TRUE(put(name, "x"));
  EXPECT_EQ(names("a/b"), (std::set<std::string>{"a/b", "a/bc/d"}));
  EXPECT_EQ(names("").size(), 4U);
  EXPECT_TRUE(names("x/y").empty());
}

TEST_F(StoreOfFiles, UnfinishedUploadIsInvisibleAndRemoved) {
  EXPECT_FALSE(put("a/b", "x", [] { return StoreError{}; }));
  std::ofstream(root_ / "a/b.part") << "left by a crash";
  EXPECT_TRUE(names("").empty());
  EXPECT_TRUE(store_->remove("a/b"));
  EXPECT_TRUE(store_->remove("a/b"));
  EXPECT_TRUE(std::filesystem::is_empty(root_));
}

TEST_F(StoreOfFiles, TwoWritersOfOneObjectDoNotMix) {
  ASSERT_TRUE(put("a", "one", [this] {
    EXPECT_TRUE(put("a", "another"));
    return ByteView();
  }));
  EXPECT_EQ(as_text(*store_->get("a", 10)), "one");
}

TEST_F(StoreOfFiles, NoNameLeadsOutOfTheRoot) {
  const std::string outside = root_.parent_path() / "x";
  for (const std::string& name : std::vector<std::string>{"../x", "a/../../x", outside, "", std::string("..\0x", 4)}) {
    EXPECT_EQ(put(name, "x").error().kind, rejected);
    EXPECT_EQ(store_->get(name, 1).error().kind, rejected);
    EXPECT_EQ(store_->remove(name).error().kind, rejected);
  }
  EXPECT_FALSE(store_->list("../", [](const ObjectInfo&) {}));
}

TEST_F(StoreOfFiles, MissingRootIsNotAnEmptyStore) {
  std::filesystem::remove(root_);
  EXPECT_EQ(put("a/b", "x").error().kind, rejected);
  EXPECT_EQ(store_->get("a/b", 1).error().kind, rejected);
  EXPECT_EQ(store_->remove("a/b").error().kind, rejected);
}

TEST_F(StoreOfFiles, UploadRateDelaysAllButTheFirstSecond) {
  store_ = with_upload_rate(store_, 1000);
  const auto began = std::chrono::steady_clock::now();
  ASSERT_TRUE(put("a", std::string(1050, 'x')));
  EXPECT_GE(std::chrono::steady_clock::now() - began, std::chrono::milliseconds(50));
}

}  // namespace
}  // namespace muir::storage
