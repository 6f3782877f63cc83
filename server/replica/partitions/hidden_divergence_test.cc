#include "server/replica/partitions/hidden_divergence.h"

#include <gtest/gtest.h>

#include "server/replica/partitions/future_replica.h"
#include "server/replica/partitions/partitions_testing.h"

namespace muir::server {
namespace {

// A former leader has the offsets 0 to 4 in epoch 0, of which two are committed.  It follows in epoch 1.
struct HiddenDivergence : ::testing::Test, testing::TestBroker {
  void open_follower(bool is_compacted) {
    storage::LogConfig config;
    config.cleanup_compact = is_compacted;
    partition = open(0, config);
    follow(partition, 0);
    receive(batch_at(0, 2, Epoch{0}), 2);
    receive(batch_at(2, 3, Epoch{0}), 2);
    follow(partition, 1);
  }

  static OwnedBytes batch_at(std::int64_t offset, int records, Epoch epoch) {
    constexpr std::size_t kLeaderEpochPosition = 12;
    OwnedBytes batch = storage::testing::make_batch({.records = records});
    store_big_endian(batch.data(), offset);
    store_big_endian(batch.data() + kLeaderEpochPosition, epoch.value);
    return batch;
  }

  // Returns the new end of the log.
  Offset receive(const OwnedBytes& records, std::int64_t high_watermark) {
    EXPECT_TRUE(run(home(partition), partition->follower().append_fetched(records, partition->state().leader_epoch(),
                                                                          Offset{high_watermark}, Offset{0})));
    return partition->log().log_end_offset();
  }

  std::shared_ptr<Partition> partition;
};

TEST_F(HiddenDivergence, AFollowerOfACompactedLogFetchesItsUncommittedRecordsAgain) {
  open_follower(true);
  EXPECT_EQ(receive(batch_at(5, 1, Epoch{1}), 9), Offset{2});
  EXPECT_EQ(receive(batch_at(5, 1, Epoch{1}), 9), Offset{6});
}

TEST_F(HiddenDivergence, AThrottledResponseCommitsNoDoubtfulRecords) {
  open_follower(true);
  EXPECT_EQ(receive({}, 9), Offset{2});
  EXPECT_EQ(partition->log().high_watermark(), Offset{2});
}

TEST_F(HiddenDivergence, AFollowerThatMayBeElectedKeepsItsRecords) {
  open_follower(true);
  EXPECT_EQ(receive(batch_at(5, 1, Epoch{1}), 5), Offset{6});
}

TEST_F(HiddenDivergence, EpochsSufficeWithoutCompaction) {
  open_follower(false);
  EXPECT_EQ(receive(batch_at(5, 1, Epoch{1}), 9), Offset{6});
}

TEST_F(HiddenDivergence, TheTruncationSplitsNoBatch) {
  open_follower(true);
  receive({}, 3);
  EXPECT_EQ(receive({}, 9), Offset{2});
}

TEST_F(HiddenDivergence, AMoveDropsWhatItsSourceHasDropped) {
  open_follower(true);
  FutureReplica future(storage::Log::open(disk, {"/data/t-1", partition->log().config(), topic_id}, clock).value());
  const auto copy = [&] { return run(a, future.copy_from(partition->shared_log(), Epoch{1}, 1 << 20)).value(); };
  ASSERT_TRUE(copy().is_caught_up);
  receive({}, 9);
  receive(batch_at(8, 1, Epoch{1}), 9);

  ASSERT_TRUE(copy().is_caught_up);

  EXPECT_EQ(future.log().reader().read(Offset{2}, 1, true, Offset{9}).get().value().base_offset, Offset{8});
}

}  // namespace
}  // namespace muir::server
