#include "server/replica/partitions/partition_reader.h"

#include <chrono>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "server/replica/partitions/future_replica.h"
#include "server/replica/partitions/partitions_testing.h"
#include "storage/disk/held_disk_testing.h"

namespace muir::server {
namespace {

struct PartitionReaderTest : ::testing::Test, testing::TestBroker {
  PartitionReaderTest() {
    log_disk = &held_disk;
    partition = open_leader(0);
  }

  void append_aborted_transaction(ProducerId producer) {
    OwnedBytes batch = storage::testing::make_batch(
        {.producer_id = producer.value, .producer_epoch = 0, .base_sequence = 0, .is_transactional = true});
    OwnedBytes marker = storage::testing::make_marker(producer.value, 0, true, 0);
    PartitionAppender& appender = partition->appender();
    const storage::TransactionChecks checks = *appender.begin_verification({producer, 0, 0});
    EXPECT_FALSE(run(home(partition), appender.append(batch, true, storage::AppendOrigin::client, checks)).error);
    EXPECT_FALSE(run(home(partition), appender.append(marker, true, storage::AppendOrigin::coordinator)).error);
  }

  Task<Result<std::unique_ptr<storage::Log>>> open_future_log() {
    storage::LogOpenParams params{"/data/moved", {}, topic_id};
    params.config = partition->log().config();
    co_return storage::Log::open(disk, params, clock);
  }

  void move_to_small_segments() {
    storage::LogConfig config = partition->log().config();
    config.segment_bytes = 1000;
    partition->log().set_config(config);
    const auto future = std::make_shared<FutureReplica>(*open_future_log().run_inline());
    partition->mover().set_future(future);
    const auto reopen = [this](const std::string&) { return open_future_log(); };
    EXPECT_TRUE(run(home(partition), partition->mover().promote_future(future, 1, reopen)));
  }

  Task<bool> release_reads() {
    held_disk.release_all();
    co_return true;
  }

  storage::HeldDisk held_disk{disk};
  std::shared_ptr<Partition> partition;
};

TEST_F(PartitionReaderTest, AReadThatOutlastsAMoveTakesRecordsAndAbortedTransactionsFromOneLog) {
  for (int i = 0; i < 20; ++i) append(partition, 1, true, 200);
  append_aborted_transaction(ProducerId{7});
  pass(std::chrono::minutes{1});
  disk.evict("/data/t-0/00000000000000000000.log");  // The next read checks the records on the disk.
  held_disk.hold_reads();
  const PartitionFetch fetch{Offset{0}, 1 << 20, true};
  const auto pending = start(home(partition), partition->reader().read(fetch, {FetchIsolation::txn_committed}));
  ASSERT_FALSE(*pending);
  held_disk.stop_holding();

  move_to_small_segments();
  run(home(partition), release_reads());

  ASSERT_TRUE(*pending && **pending);
  const PartitionRead& during = ***pending;
  const auto after = read(partition, 0, {FetchIsolation::txn_committed});
  EXPECT_EQ(during.records.size_bytes, after->records.size_bytes);
  EXPECT_TRUE(during.aborted_transactions->empty());
  EXPECT_EQ(read(partition, 20, {FetchIsolation::txn_committed})->aborted_transactions->size(), 1u);
}

TEST_F(PartitionReaderTest, AnEmptyLogKeepsTheEpochOfItsLeaderInAMove) {
  ASSERT_EQ(partition->log().leader_epochs().latest_epoch(), Epoch{0});

  move_to_small_segments();

  EXPECT_EQ(partition->log().leader_epochs().latest_epoch(), Epoch{0});
}

}  // namespace
}  // namespace muir::server
