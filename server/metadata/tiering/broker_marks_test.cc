#include "server/metadata/tiering/broker_marks.h"

#include <filesystem>

#include <gtest/gtest.h>
#include <unistd.h>

#include "storage/objects/objects_testing.h"

namespace muir::server {
namespace {

storage::OffsetAndEpoch at_epoch(std::int64_t offset, std::int32_t epoch) { return {Offset{offset}, Epoch{epoch}}; }

const BrokerMark kStoredMark{at_epoch(500, 3), "first", 10};

TEST(BrokerMark, AgreesWithTheProcessThatHasWrittenIt) {
  EXPECT_FALSE((BrokerMark{at_epoch(500, 3), "first", 10}.contradicts(kStoredMark, at_epoch(501, 3))));
}

TEST(BrokerMark, AgreesWithALaterProcess) {
  const BrokerMark later{at_epoch(900, 7), "second", 501};
  EXPECT_FALSE(later.contradicts(kStoredMark, at_epoch(501, 3)));
  EXPECT_FALSE(later.contradicts(kStoredMark, at_epoch(800, 7)));  // The log begins with a snapshot.
}

TEST(BrokerMark, ContradictsALogThatLacksItsRecord) {
  const BrokerMark copy{at_epoch(9000, 4), "copy", 8000};
  EXPECT_TRUE(copy.contradicts(kStoredMark, at_epoch(500, 3)));
  EXPECT_TRUE(copy.contradicts(kStoredMark, at_epoch(7000, 2)));
}

TEST(BrokerMark, ContradictsAnotherProcessThatWasRegisteredAtItsOffset) {
  EXPECT_TRUE((BrokerMark{at_epoch(600, 3), "copy", 10}.contradicts(kStoredMark, at_epoch(601, 3))));
}

TEST(BrokerMarks, AWriteThatTakesEffectLateIsNoOlderCopy) {
  const std::string folder = ::testing::TempDir() + "broker_marks_test." + std::to_string(::getpid());
  std::filesystem::create_directory(folder);
  const auto objects = std::make_shared<storage::MemoryObjects>();
  TieredStore store;
  store.objects = objects;
  const BrokerMarks marks(store, {"lineage", "lineage"});
  const auto mark_at = [](std::int64_t offset) { return BrokerMark{at_epoch(offset, 1), "first"}; };
  for (const std::int64_t offset : {100, 200, 300, 400, 500}) {
    objects->fails_puts = offset == 200;
    EXPECT_EQ(marks.store(NodeId{1}, mark_at(offset), folder).has_value(), !objects->fails_puts);
  }

  EXPECT_FALSE(marks.is_outdated(mark_at(500), folder));
  EXPECT_FALSE(marks.is_outdated(mark_at(400), folder));
  EXPECT_FALSE(marks.is_outdated(mark_at(200), folder));
  EXPECT_TRUE(marks.is_outdated(mark_at(300), folder));
  EXPECT_TRUE(marks.is_outdated(mark_at(100), folder));
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace muir::server
