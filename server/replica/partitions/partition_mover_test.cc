#include "server/replica/partitions/partition_mover.h"

#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "server/replica/partitions/future_replica.h"
#include "server/replica/partitions/partitions_testing.h"

namespace muir::server {
namespace {

struct PartitionMoverTest : ::testing::Test, testing::TestBroker {
  Task<Result<std::unique_ptr<storage::Log>>> open_future_log() {
    co_return storage::Log::open(disk, {"/data/moved", {}, topic_id}, clock);
  }

  Task<void> keep_for_a_second() {
    Sleep sleep(Shard::current()->timers(), clock.now() + std::chrono::seconds{1});
    co_await sleep;
  }
};

TEST_F(PartitionMoverTest, DoesNotReplaceALogWhoseRemainsAreBeingKept) {
  keep_remains = [this](const Partition&, storage::Log&, Offset) { return keep_for_a_second(); };
  const auto partition = open_leader(0);
  for (int i = 0; i < 3; ++i) append(partition);
  follow(partition, 1);
  const auto future = std::make_shared<FutureReplica>(*open_future_log().run_inline());
  partition->mover().set_future(future);
  const auto reopen = [this](const std::string&) { return open_future_log(); };

  const auto given_up = start(home(partition), partition->follower().give_up_from(Offset{1}, Epoch{1}));
  const auto promoted = start(home(partition), partition->mover().promote_future(future, 1, reopen));
  EXPECT_FALSE(promoted->has_value());
  pass(std::chrono::seconds{2});

  EXPECT_TRUE(given_up->value());
  EXPECT_TRUE(promoted->value());
  EXPECT_EQ(partition->log().directory(), "/data/moved");
  EXPECT_EQ(partition->log().log_end_offset(), Offset{1});
}

}  // namespace
}  // namespace muir::server
