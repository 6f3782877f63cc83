#include "server/replica/cleaning/log_cleaner.h"

#include <gtest/gtest.h>

#include "server/replica/partitions/partitions_testing.h"
#include "storage/disk/held_disk_testing.h"
#include "storage/log/cleaning_testing.h"

namespace muir::server {
namespace {

using storage::testing::make_keyed;
using storage::testing::text_of;

struct LogCleanerTest : ::testing::Test, testing::TestBroker {
  LogCleanerTest() {
    auto started = LogManager::start(disk, {{{"/data", Uuid::from_halves(9, 1)}}, {}, 0}, clock);
    EXPECT_TRUE(started);
    logs = std::move(*started);
    cleaner = std::make_unique<LogCleaner>(a, replicas, *logs, pool, config_with({}));
    compacted.cleanup_compact = true;
    compacted.cleanup_delete = false;
    compacted.segment_bytes = 400;
    compacted.min_cleanable_dirty_ratio = 0.5;
  }
  ~LogCleanerTest() override { (void)run(a, stopped()); }

  Task<bool> stopped() {
    co_await cleaner->stop();
    co_return true;
  }

  Task<bool> released() {
    held.release_all();
    co_return true;
  }

  Task<bool> started() {
    cleaner->start();
    co_return true;
  }

  Task<bool> dropped(int index) {
    const storage::PartitionName name{"t", PartitionId{index}};
    co_await cleaner->drop_checkpoint("/data", name);
    co_return true;
  }

  Task<bool> reconfigured() {
    cleaner->set_broker_config(config_with({{"log.cleaner.backoff.ms", "100"}}));
    co_return true;
  }

  Task<bool> throttled_to(std::string bytes_per_second) {
    cleaner->set_broker_config(config_with({{"log.cleaner.io.max.bytes.per.second", bytes_per_second}}));
    co_return true;
  }

  static std::shared_ptr<const BrokerConfig> config_with(const ConfigMap& changes) {
    ConfigMap given = BrokerConfig::embedded_default();
    for (const auto& [key, value] : changes) given[key] = value;
    const auto loaded = BrokerConfig::load(given);
    EXPECT_TRUE(loaded);
    return std::make_shared<const BrokerConfig>(*loaded);
  }

  std::shared_ptr<Partition> open_compacted(int index) {
    auto partition = open(index, compacted);
    lead(partition);
    return partition;
  }

  void put(const std::shared_ptr<Partition>& partition, int count, int keys = 1) {
    for (int i = 0; i < count; ++i) {
      OwnedBytes batch = make_keyed({{{"key" + std::to_string(i % keys), std::string(50, 'v')}}, clock.wall_ms()});
      const auto appended =
          run(home(partition), partition->appender().append(batch, true, storage::AppendOrigin::client));
      ASSERT_FALSE(appended.error) << appended.error.message();
    }
  }
  void roll(const std::shared_ptr<Partition>& partition) {
    ASSERT_TRUE(run(home(partition), partition->log().appender().roll()));
  }

  bool clean() { return run(a, cleaner->clean_filthiest()); }
  std::string checkpoint() { return text_of(disk.content("/data/cleaner-offset-checkpoint")); }

  storage::LogConfig compacted;
  storage::HeldDisk held{disk};
  Pool pool{1};
  Pool same_thread{0};
  std::unique_ptr<LogManager> logs;
  std::unique_ptr<LogCleaner> cleaner;
};

TEST_F(LogCleanerTest, CleansTheFilthiestLogFirstAndNotesHowFarItCame) {
  const auto one = open_compacted(0), other = open_compacted(1);
  for (const auto& partition : {one, other}) put(partition, 12), roll(partition);
  ASSERT_TRUE(clean());
  ASSERT_TRUE(clean());
  put(one, 20), roll(one);
  put(other, 40), roll(other);
  const auto dirty = one->log().size_bytes();

  ASSERT_TRUE(clean());

  EXPECT_EQ(checkpoint(), "0\n2\nt 0 12\nt 1 52\n");
  EXPECT_EQ(one->log().size_bytes(), dirty);
  ASSERT_TRUE(clean());
  EXPECT_EQ(checkpoint(), "0\n2\nt 0 32\nt 1 52\n");
  EXPECT_FALSE(clean());
}

TEST_F(LogCleanerTest, AReadThatTheCleanerOvertakesStillNamesItsAbortedTransactions) {
  constexpr std::int64_t kFirst = 20;
  log_disk = &held;
  compacted.segment_bytes = 1 << 20;
  compacted.index_interval_bytes = 1;
  const auto partition = open_compacted(0);
  put(partition, kFirst, kFirst), roll(partition);
  OwnedBytes aborted = make_keyed({.records = {{"key", "value"}},
                                   .producer_id = 7,
                                   .producer_epoch = 0,
                                   .base_sequence = 0,
                                   .is_transactional = true});
  OwnedBytes marker = storage::testing::make_marker(7, 0, true, 0);
  for (OwnedBytes* batch : {&aborted, &marker})
    ASSERT_FALSE(
        run(home(partition), partition->appender().append(*batch, true, storage::AppendOrigin::coordinator)).error);
  roll(partition);

  held.hold_reads();
  const auto pending =
      start(home(partition), partition->reader().read({Offset{kFirst}, 1 << 20, true, {}, {}, Offset{0}, true},
                                                      {FetchIsolation::txn_committed}));
  EXPECT_FALSE(*pending);
  held.stop_holding();
  EXPECT_TRUE(clean());
  run(home(partition), released());

  ASSERT_TRUE(*pending && **pending);
  EXPECT_EQ((**pending)->records.size_bytes, aborted.size() + marker.size());
  EXPECT_EQ((**pending)->aborted_transactions, (std::vector<AbortedTransaction>{{ProducerId{7}, Offset{kFirst}}}));
}

TEST_F(LogCleanerTest, DropsTheCheckpointOfALogThatLeavesItsDirectory) {
  for (const auto& partition : {open_compacted(0), open_compacted(1)}) {
    put(partition, 12), roll(partition);
    ASSERT_TRUE(clean());
  }

  run(a, dropped(0));

  EXPECT_EQ(checkpoint(), "0\n1\nt 1 12\n");
}

TEST_F(LogCleanerTest, KeepsTheCheckpointOfALogThatIsLoadedAndNotHostedYet) {
  const storage::PartitionName name{"t", PartitionId{5}};
  ASSERT_TRUE(
      storage::write_offset_checkpoint(disk, "/data", storage::kCleanerCheckpoint, {{name, Offset{7}}}).run_inline());
  logs->note_offsets("/data", name, {});
  const auto partition = open_compacted(0);
  put(partition, 12), roll(partition);

  ASSERT_TRUE(clean());

  EXPECT_EQ(checkpoint(), "0\n2\nt 0 12\nt 5 7\n");
}

TEST_F(LogCleanerTest, AThrottledRoundGoesOnWhenTheRateIsRaised) {
  cleaner = std::make_unique<LogCleaner>(a, replicas, *logs, same_thread, config_with({}));
  const auto partition = open_compacted(0);
  put(partition, 12), roll(partition);
  run(a, throttled_to("1"));
  const auto cleaned = start(a, cleaner->clean_filthiest());
  pass(std::chrono::milliseconds{10'000});
  ASSERT_FALSE(*cleaned);

  run(a, throttled_to("1e15"));

  EXPECT_EQ(*cleaned, true);
}

TEST_F(LogCleanerTest, LeavesALogAloneThatIsCleanEnough) {
  const auto partition = open_compacted(0);
  put(partition, 40, 40), roll(partition);
  ASSERT_TRUE(clean());  // Without a checkpoint all of it is dirty.
  put(partition, 10, 10), roll(partition);
  EXPECT_FALSE(clean());
}

TEST_F(LogCleanerTest, ExaminesOnlyTheLogsThatHaveChanged) {
  for (int index = 1; index <= 100; ++index) put(open_compacted(index), 1);
  const auto busy = open_compacted(0);
  ASSERT_FALSE(clean());
  const std::uint64_t visits = cleaner->visits();
  EXPECT_FALSE(clean());
  EXPECT_EQ(cleaner->visits(), visits);

  put(busy, 12);

  EXPECT_TRUE(clean());
  EXPECT_EQ(cleaner->visits(), visits + 1);
}

TEST_F(LogCleanerTest, DoesNotExamineAllWaitingLogsForEachRound) {
  constexpr int kLogs = 200;
  compacted.max_compaction_lag_ms = 1'000'000;
  for (int index = 0; index < kLogs; ++index) put(open_compacted(index), 12);

  int rounds = 0;
  while (clean()) ++rounds;

  EXPECT_EQ(rounds, kLogs);
  EXPECT_LE(cleaner->visits(), 5u * kLogs);
  EXPECT_TRUE(checkpoint().starts_with("0\n200\n"));
}

TEST_F(LogCleanerTest, LeavesAWaitingLogAloneThatIsNoLongerCompacted) {
  const auto first = open_compacted(0), second = open_compacted(1);
  for (const auto& partition : {first, second}) put(partition, 12), roll(partition);
  const auto before = second->log().size_bytes();
  ASSERT_TRUE(clean());

  second->log().set_config({});

  EXPECT_FALSE(clean());
  EXPECT_EQ(second->log().size_bytes(), before);
}

TEST_F(LogCleanerTest, CleansAnIdleLogWhenItsRecordsAreOldEnough) {
  compacted.min_compaction_lag_ms = 10'000;
  put(open_compacted(0), 12);
  EXPECT_FALSE(clean());
  EXPECT_FALSE(clean());
  pass(std::chrono::milliseconds{10'001});
  EXPECT_TRUE(clean());
}

// max.compaction.lag.ms (KIP-354) does not ask for the ratio.
TEST_F(LogCleanerTest, CleansALogThatIsOverdue) {
  compacted.max_compaction_lag_ms = 10'000;
  const auto partition = open_compacted(0);
  put(partition, 40, 40), roll(partition);
  ASSERT_TRUE(clean());
  put(partition, 3, 3), roll(partition);
  EXPECT_FALSE(clean());
  pass(std::chrono::milliseconds{10'001});
  EXPECT_TRUE(clean());
}

TEST_F(LogCleanerTest, GoesOnWithTheOtherLogsWhenOneIsDamaged) {
  const auto damaged = open_compacted(0), sound = open_compacted(1);
  put(damaged, 40), roll(damaged);
  put(sound, 20, 10), roll(sound);
  const auto before = damaged->log().size_bytes();
  disk.flip_bit("/data/t-0/00000000000000000000.log", 70, 1);

  const bool first = clean(), second = clean();

  EXPECT_NE(first, second);
  EXPECT_EQ(damaged->log().size_bytes(), before);
  EXPECT_EQ(checkpoint(), "0\n1\nt 1 20\n");
  EXPECT_FALSE(clean());
  for (const std::string& path : disk.paths()) EXPECT_FALSE(path.ends_with(".cleaned")) << path;
}

TEST_F(LogCleanerTest, TriesAgainAfterAPauseWhenTheLogWasDamaged) {
  const auto partition = open_compacted(0);
  put(partition, 40, 5), roll(partition);
  disk.flip_bit("/data/t-0/00000000000000000000.log", 70, 1);
  EXPECT_FALSE(clean());
  disk.flip_bit("/data/t-0/00000000000000000000.log", 70, 1);
  EXPECT_FALSE(clean());

  clock.advance(std::chrono::seconds(30));

  EXPECT_TRUE(clean());
}

TEST_F(LogCleanerTest, TriesAgainWhenTheDiskWasFull) {
  const auto partition = open_compacted(0);
  put(partition, 40, 5), roll(partition);
  disk.set_capacity(1);
  EXPECT_FALSE(clean());
  disk.set_capacity(1 << 30);
  EXPECT_TRUE(clean());
  EXPECT_TRUE(failures.empty());
}

// What a truncation cut off was not cleaned when it came back: else a tombstone in it could go before what it deletes.
TEST_F(LogCleanerTest, BeginsAgainWhereTheLogWasCut) {
  const auto partition = open_compacted(0);
  put(partition, 30), roll(partition);
  ASSERT_TRUE(clean());
  ASSERT_EQ(checkpoint(), "0\n1\nt 0 30\n");
  ASSERT_TRUE(run(home(partition), partition->log().truncator().truncate_to(Offset{10})));
  for (int i = 0; i < 40; ++i) {
    OwnedBytes batch = make_keyed({{{"key0", std::string(50, 'v')}}, clock.wall_ms()});
    ASSERT_TRUE(run(home(partition), partition->log().appender().append_as_leader(batch, Epoch{0})));
  }
  partition->log().set_high_watermark(Offset{50});
  roll(partition);

  ASSERT_TRUE(clean());

  EXPECT_EQ(partition->log().compactor().cleanable().log_end_offset, Offset{50});
  EXPECT_EQ(checkpoint(), "0\n1\nt 0 50\n");
}

TEST_F(LogCleanerTest, CleansInTheBackgroundUntilItIsStopped) {
  const auto partition = open_compacted(0);
  put(partition, 40, 5), roll(partition);
  const auto before = partition->log().size_bytes();
  (void)start(a, started());
  while (partition->log().size_bytes() == before) {
    std::this_thread::yield();
    turns();
  }
  EXPECT_LT(partition->log().size_bytes(), before);
}

// Kafka stops its cleaner threads and starts them anew.
TEST_F(LogCleanerTest, LooksAtOnceWhenItsSettingsChange) {
  const auto partition = open_compacted(0);
  ASSERT_FALSE(clean());  // Reads the checkpoints on the pool now: the simulated disk is for one thread at a time.
  (void)start(a, started());
  turns();  // Nothing is there to be cleaned: it sleeps, and nobody turns the clock.
  put(partition, 40, 5), roll(partition);
  const auto before = partition->log().size_bytes();
  (void)start(a, reconfigured());
  while (partition->log().size_bytes() == before) {
    std::this_thread::yield();
    turns();
  }
  EXPECT_LT(partition->log().size_bytes(), before);
}

TEST(CleanerCheckpoints, ForgetATopicThatWasCreatedAnew) {
  CleanerCheckpoints checkpoints;
  const storage::PartitionName name{"t", PartitionId{0}};
  const Uuid first = Uuid::from_halves(1, 1), second = Uuid::from_halves(1, 2);
  checkpoints.load("/a", {{name, Offset{7}}});
  EXPECT_EQ(checkpoints.find("/a", name, first), Offset{7});  // The file knows names only.
  EXPECT_EQ(checkpoints.find("/a", name, second), std::nullopt);
  EXPECT_EQ(checkpoints.find("/a", name, first), std::nullopt);
}

TEST(CleanerCheckpoints, WriteOnlyPartitionsThatExist) {
  CleanerCheckpoints checkpoints;
  const storage::PartitionName here{"t", PartitionId{0}}, gone{"t", PartitionId{1}};
  checkpoints.set("/a", here, kZeroUuid, Offset{5});
  checkpoints.set("/a", gone, kZeroUuid, Offset{6});
  const auto written = checkpoints.to_write(
      [&](const std::string& dir, const storage::PartitionName& name) { return dir == "/a" && name == here; });
  EXPECT_EQ(written.at("/a"), (storage::OffsetCheckpoint{{here, Offset{5}}}));
  checkpoints.truncate("/a", here, Offset{3});
  EXPECT_EQ(checkpoints.find("/a", here, kZeroUuid), Offset{3});
}

}  // namespace
}  // namespace muir::server
