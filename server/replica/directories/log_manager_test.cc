#include "server/replica/directories/log_manager.h"

#include <cerrno>

#include <gtest/gtest.h>

#include "server/metadata/image/record_codec.h"
#include "server/replica/directories/clean_stop.h"
#include "server/replica/partitions/partitions_testing.h"
#include "storage/log/files/clean_shutdown_file.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

const Uuid kDirA = Uuid::from_halves(9, 1);
const Uuid kDirB = Uuid::from_halves(9, 2);

TopicIdPartition id_of(int partition) { return {{Uuid::from_halves(7, 7), PartitionId{partition}}, StoredTopic{"t"}}; }

struct LogManagerTest : ::testing::Test, testing::TestShards {
  storage::FaultyDisk disk{0, clock};
  Pool pool{1};
  std::unique_ptr<LogManager> logs;
  std::set<int> assigned{0, 1, 2, 3};
  Uuid assigned_dir = kDirA;
  bool is_replicated = false;

  Result<std::unique_ptr<LogManager>> start_manager(std::vector<std::string> cordoned = {}) {
    return LogManager::start(disk, {{{"/a", kDirA}, {"/b", kDirB}}, std::move(cordoned), 0}, clock);
  }

  Result<void> load() {
    LogLoadPlan plan;
    plan.is_assigned_here = [this](const PartitionKey& key) { return assigned.contains(key.partition.value); };
    plan.directory_of = [this](const PartitionKey&) { return assigned_dir; };
    plan.config_of = [](const std::string&) { return storage::LogConfig{}; };
    plan.is_replicated = [this](const PartitionKey&) { return is_replicated; };
    return logs->load(plan);
  }

  void boot() {
    auto started = start_manager();
    ASSERT_TRUE(started) << started.error().message();
    logs = std::move(*started);
    const auto loaded = load();
    ASSERT_TRUE(loaded) << loaded.error().message();
  }

  Result<OpenedLog> create(int partition, Uuid directory = kUnassignedDirectory, bool is_new = true) {
    return run(a, logs->create(pool, id_of(partition), directory, is_new, {}));
  }

  // A log that another start left behind: `records` records of partition 0.
  void leave(const std::string& directory, int records, Offset start = Offset{0}) {
    auto log = storage::Log::open(disk, {directory, {}, id_of(0).key.topic_id, true}, clock);
    ASSERT_TRUE(log) << log.error().message();
    for (int i = 0; i < records; ++i) append(**log);
    (*log)->set_high_watermark(start);
    ASSERT_TRUE((*log)->retention().increment_log_start_offset(start).run_inline());
    ASSERT_TRUE((*log)->close().run_inline());
  }

  void append(storage::Log& log) {
    OwnedBytes batch = storage::testing::make_batch({});
    ASSERT_TRUE(log.appender().append_as_leader(batch, Epoch{0}).run_inline());
  }

  // Gives partition 0 this offset in all checkpoints of `dir`.
  void leave_checkpoints(const std::string& dir, std::int64_t offset) {
    const storage::OffsetCheckpoint content{{{"t", PartitionId{0}}, Offset{offset}}};
    for (const OffsetFile file : kOffsetFiles)
      ASSERT_TRUE(storage::write_offset_checkpoint(disk, dir, name_of(file), content).run_inline());
  }

  // Returns the offset of partition 0 in each checkpoint of `dir`, or -1.
  std::vector<std::int64_t> checkpointed(const std::string& dir) {
    std::vector<std::int64_t> offsets;
    for (const OffsetFile file : kOffsetFiles) {
      const auto content = storage::read_offset_checkpoint(disk, dir, name_of(file)).run_inline().value();
      const auto found = content.find({"t", PartitionId{0}});
      offsets.push_back(found == content.end() ? -1 : found->second.value);
    }
    return offsets;
  }

  void write_all_offsets() {
    for (const OffsetFile file : kOffsetFiles) ASSERT_TRUE(run(a, logs->write_offsets(file)));
  }
};

TEST_F(LogManagerTest, NewPartitionsGoWhereFewestAreOrWhereTheyWereAssigned) {
  boot();
  const auto first = create(0), second = create(1), third = create(2, kDirB), fourth = create(3);
  EXPECT_EQ(first->log->directory(), "/a/t-0");
  EXPECT_EQ(second->log->directory(), "/b/t-1");
  EXPECT_EQ(third->log->directory(), "/b/t-2");
  EXPECT_EQ(fourth->log->directory(), "/a/t-3");
}

TEST_F(LogManagerTest, NothingNewGoesToACordonedDirectoryWhileThereIsAnother) {
  logs = *start_manager({"/a"});
  ASSERT_TRUE(load());
  EXPECT_EQ(create(0)->log->directory(), "/b/t-0");

  logs.reset();
  logs = *start_manager({"/a", "/b"});
  EXPECT_EQ(create(1)->log->directory(), "/a/t-1");

  logs->set_cordoned({"*"});
  EXPECT_EQ(logs->cordoned_dirs(), (std::vector{kDirA, kDirB}));
  EXPECT_EQ(create(2)->log->directory(), "/a/t-2") << "somewhere it has to go";
}

TEST_F(LogManagerTest, ADirectoryThatIsInUseStopsTheStart) {
  boot();
  EXPECT_EQ(start_manager().error(), ReplicaErrc::log_dir_locked);
  logs.reset();
  EXPECT_TRUE(start_manager());
}

TEST_F(LogManagerTest, TheSameDirectoryTwiceStopsTheStart) {
  const auto started = LogManager::start(disk, {{{"/a", kDirA}, {"/a", kDirB}}, {}, 1}, clock);
  EXPECT_EQ(started.error(), ReplicaErrc::log_dir_duplicate);
}

TEST_F(LogManagerTest, ACleanStopIsRememberedOnceAndWithItsBrokerEpoch) {
  boot();
  EXPECT_FALSE(logs->broker_epoch_of_clean_stop());
  auto created = create(0);
  append(*created->log);
  ASSERT_TRUE(run(a, created->log->close()));
  OffsetsByDir high_watermarks;
  high_watermarks["/a"][{"t", PartitionId{0}}] = Offset{1};
  struct Stop {
    static Task<bool> run(LogManager& logs, OffsetsByDir offsets) {
      co_await logs.write_checkpoint(storage::kReplicationCheckpoint, std::move(offsets));
      co_await logs.mark_clean(77, std::vector<std::string>());
      co_return true;
    }
  };
  run(a, Stop::run(*logs, high_watermarks));
  created->log.reset();
  logs.reset();

  logs = *start_manager();
  EXPECT_EQ(logs->broker_epoch_of_clean_stop(), 77);
  ASSERT_TRUE(load());
  EXPECT_FALSE(logs->broker_epoch_of_clean_stop());  // A crash from now on is a crash.
  const auto taken = logs->take(id_of(0).key);
  ASSERT_TRUE(taken);
  EXPECT_EQ(taken->high_watermark, Offset{1});
  EXPECT_EQ(taken->log->log_end_offset(), Offset{1});
  EXPECT_FALSE(logs->take(id_of(0).key));
}

TEST_F(LogManagerTest, CheckpointsKeepTheLogsThatNoPartitionHasYet) {
  leave("/a/t-0", 5, Offset{3});
  leave("/b/t-0.0123456789abcdef0123456789abcdef-future", 4, Offset{2});
  leave_checkpoints("/a", 3);
  leave_checkpoints("/b", 2);
  boot();
  const auto taken = logs->take(id_of(0).key);

  write_all_offsets();

  EXPECT_EQ(checkpointed("/a"), (std::vector<std::int64_t>{3, 3, 3}));
  EXPECT_EQ(checkpointed("/b"), (std::vector<std::int64_t>{2, 2, 2}));
}

TEST_F(LogManagerTest, ANewLogDoesNotGetTheCheckpointsOfADeletedOne) {
  leave("/a/t-0", 5);
  leave_checkpoints("/a", 3);
  boot();
  const auto renamed = logs->take(id_of(0).key)->log->mark_deleted().run_inline();
  logs->deleted("/a/t-0", renamed.value(), clock.now());

  ASSERT_TRUE(create(0, kDirA));

  EXPECT_EQ(checkpointed("/a"), (std::vector<std::int64_t>{-1, -1, -1}));
}

TEST_F(LogManagerTest, ANewLogDoesNotGetTheCheckpointsOfAStray) {
  leave("/a/t-0", 5);
  leave_checkpoints("/a", 3);
  assigned.clear();
  boot();

  disk.fail_operation(disk.operations(), ENOSPC);
  EXPECT_FALSE(create(0, kDirA)) << "the checkpoints could not be written";
  ASSERT_TRUE(run(a, logs->create_future(pool, id_of(0), "/a", {})));

  EXPECT_EQ(checkpointed("/a"), (std::vector<std::int64_t>{-1, -1, -1}));
}

TEST_F(LogManagerTest, ACheckpointThatFailsIsReportedUnlessSpaceOrDescriptorsAreLacking) {
  boot();
  std::vector<std::string> failed;
  logs->on_checkpoint_failure = [&failed](const std::string& dir) { failed.push_back(dir); };
  for (const int error : {ENOSPC, EMFILE, ENFILE, EROFS}) {
    EXPECT_TRUE(failed.empty());
    disk.fail_operation(disk.operations(), error);
    EXPECT_FALSE(run(a, logs->write_offsets(OffsetFile::high_watermarks)));
  }
  EXPECT_EQ(failed, std::vector<std::string>{"/a"});
}

TEST_F(LogManagerTest, ADirectoryWithALogThatNoPartitionHasTakenIsNotMarkedClean) {
  leave("/a/t-0", 5);
  boot();
  logs->mark_clean(77, {}).run_inline();
  EXPECT_FALSE(storage::read_clean_shutdown(disk, "/a").run_inline()->was_clean);
  EXPECT_TRUE(storage::read_clean_shutdown(disk, "/b").run_inline()->was_clean);
}

// A power cut has taken the second of two batches from the middle one of three segments.
struct LogManagerGaps : LogManagerTest {
  void SetUp() override {
    is_replicated = true;
    boot();
    logs.reset();
    storage::LogOpenParams params{"/a/t-0", {}, id_of(0).key.topic_id, true};
    params.has_other_copy = true;
    auto log = storage::Log::open(disk, params, clock);
    for (int i = 0; i < 6; ++i) {
      if (i % 2 == 0) static_cast<void>((*log)->appender().roll().run_inline());
      append(**log);
    }
    ASSERT_TRUE((*log)->close().run_inline());
    disk.lose_last_bytes("/a/t-0/00000000000000000002.log", storage::testing::make_batch({}).size());
  }

  void leave_checkpoint(std::string_view file, std::int64_t offset) {
    const storage::OffsetCheckpoint content{{{"t", PartitionId{0}}, Offset{offset}}};
    ASSERT_TRUE(storage::write_offset_checkpoint(disk, "/a", file, content).run_inline());
  }

  std::int64_t end_with_recovery_point(std::int64_t recovery_point) {
    leave_checkpoint(storage::kRecoveryPointCheckpoint, recovery_point);
    boot();
    return logs->take(id_of(0).key)->log->log_end_offset().value;
  }
};

TEST_F(LogManagerGaps, AReplicaEndsAtTheGap) { EXPECT_EQ(end_with_recovery_point(1), 3); }

TEST_F(LogManagerGaps, AReplicaEndsAtAGapBeforeAnEmptySegment) {
  disk.put("/a/t-0/00000000000000000004.log", {});
  leave_checkpoint(storage::kReplicationCheckpoint, 6);
  EXPECT_EQ(end_with_recovery_point(2), 3);
}

TEST_F(LogManagerGaps, AReplicaEndsAtAGapBeforeTheFirstRecoveryPoint) {
  boot();
  EXPECT_EQ(logs->take(id_of(0).key)->log->log_end_offset(), Offset{3});
}

TEST_F(LogManagerGaps, AGapStaysIfTheCheckpointIsLost) {
  ASSERT_TRUE(disk.remove("/a/recovery-point-offset-checkpoint").get());
  boot();
  EXPECT_EQ(logs->take(id_of(0).key)->log->log_end_offset(), Offset{6});
}

TEST_F(LogManagerGaps, AGapBelowTheRecoveryPointStays) { EXPECT_EQ(end_with_recovery_point(4), 6); }

TEST_F(LogManagerGaps, AGapBelowTheHighWatermarkStaysAndRaisesTheRecoveryPoint) {
  leave_checkpoint(storage::kReplicationCheckpoint, 4);
  EXPECT_EQ(end_with_recovery_point(1), 6);
  const auto points = storage::read_offset_checkpoint(disk, "/a", storage::kRecoveryPointCheckpoint).run_inline();
  EXPECT_EQ(points->begin()->second, Offset{6});
}

TEST_F(LogManagerGaps, AGapStaysIfNoMarkExcludesCompaction) {
  for (const std::string& path : disk.paths()) {
    if (!path.ends_with(storage::kDeletedSuffix)) continue;
    ASSERT_TRUE(disk.remove(path).get());
  }
  EXPECT_EQ(end_with_recovery_point(1), 6);
}

TEST_F(LogManagerGaps, TheOnlyReplicaKeepsWhatFollowsTheGap) {
  is_replicated = false;
  EXPECT_EQ(end_with_recovery_point(1), 6);
}

// Both directories were stopped cleanly, with five records of partition 0 in the first.
struct LogManagerLosses : LogManagerTest {
  void SetUp() override {
    for (const char* dir : {"/a", "/b"}) {
      ASSERT_TRUE(disk.create_directory(dir).get());
      ASSERT_TRUE(storage::write_clean_shutdown(disk, dir, 77).run_inline());
    }
    leave("/a/t-0", 5);
    const storage::OffsetCheckpoint ends{{{"t", PartitionId{0}}, Offset{5}}};
    ASSERT_TRUE(storage::write_offset_checkpoint(disk, "/a", storage::kRecoveryPointCheckpoint, ends).run_inline());
  }

  Offset end_after_a_torn_batch() {
    disk.lose_last_bytes("/a/t-0/00000000000000000000.log", 3);
    logs = *start_manager();
    EXPECT_FALSE(logs->broker_epoch_of_clean_stop());
    EXPECT_TRUE(load());
    return logs->take(id_of(0).key)->log->log_end_offset();
  }
};

TEST_F(LogManagerLosses, AReplicaEndsWhereItsRecordsDo) {
  is_replicated = true;
  EXPECT_EQ(end_after_a_torn_batch(), Offset{4});
}

TEST_F(LogManagerLosses, TheOnlyReplicaGivesNoOffsetTwice) { EXPECT_EQ(end_after_a_torn_batch(), Offset{5}); }

TEST_F(LogManagerLosses, AMissingLogMakesTheStopUnclean) {
  ASSERT_TRUE(storage::remove_partition_directory(disk, "/a/t-0").run_inline());
  EXPECT_FALSE((*start_manager())->broker_epoch_of_clean_stop());
}

TEST_F(LogManagerLosses, TheMetadataConfirmsACleanStopOnlyIfEachAssignedLogIsPresent) {
  MetadataImage stored;
  const auto apply = [&stored](const auto& record) {
    MetadataChanges changes;
    ASSERT_TRUE(stored.apply(*encode_record(record, 0), changes));
  };
  const auto assign = [&](std::int32_t index) {
    apply(wire::PartitionRecord{
        .partition_id = index, .topic_id = id_of(0).key.topic_id, .replicas = {1, 2}, .isr = {1}, .leader = 1});
  };
  for (const std::int32_t id : {1, 2}) apply(wire::RegisterBrokerRecord{.broker_id = id, .broker_epoch = 76 + id});
  apply(wire::TopicRecord{.name = "t", .topic_id = id_of(0).key.topic_id});
  assign(0);
  logs = *start_manager();
  EXPECT_EQ(confirmed_clean_stop(*logs, stored, NodeId{1}), 77);
  EXPECT_FALSE(confirmed_clean_stop(*logs, stored, NodeId{2}));
  assign(1);
  EXPECT_FALSE(confirmed_clean_stop(*logs, stored, NodeId{1}));
}

TEST_F(LogManagerLosses, ALogMayBeMovedToAnotherDirectory) {
  ASSERT_TRUE(disk.rename("/a/t-0", "/b/t-0").get());
  EXPECT_EQ((*start_manager())->broker_epoch_of_clean_stop(), 77);
}

TEST_F(LogManagerTest, ADirectoryWithALogThatCouldNotBeClosedIsNotMarkedClean) {
  boot();
  struct Stop {
    static Task<bool> run(LogManager& logs) {
      co_await logs.mark_clean(77, std::vector<std::string>(1, "/a"));
      co_return true;
    }
  };
  run(a, Stop::run(*logs));
  EXPECT_FALSE(disk.exists("/a/.kafka_cleanshutdown"));
  EXPECT_TRUE(disk.exists("/b/.kafka_cleanshutdown"));
}

TEST_F(LogManagerTest, APartitionThatIsNotAssignedHereBecomesAStray) {
  boot();
  ASSERT_TRUE(create(0) && create(1));
  logs.reset();
  assigned = {1};
  boot();

  EXPECT_FALSE(logs->take(id_of(0).key));
  EXPECT_TRUE(logs->take(id_of(1).key));
  const auto names = disk.list("/a").get();
  ASSERT_TRUE(names);
  const auto is_stray = [](const std::string& name) { return name.starts_with("t-0.") && name.ends_with("-stray"); };
  EXPECT_EQ(std::ranges::count_if(*names, is_stray), 1);
  EXPECT_FALSE(disk.exists("/a/t-0"));
}

TEST_F(LogManagerTest, ADeletedPartitionIsRemovedAfterItsDelayEvenOverARestart) {
  boot();
  auto created = create(0);
  const auto renamed = run(a, created->log->mark_deleted());
  ASSERT_TRUE(renamed);
  created->log.reset();
  logs.reset();
  boot();
  struct Remove {
    static Task<bool> run(LogManager& logs, Pool& pool) {
      co_await logs.remove_deleted(pool);
      co_return true;
    }
  };

  run(a, Remove::run(*logs, pool));
  EXPECT_TRUE(disk.exists(*renamed));
  clock.advance(milliseconds{60'001});
  run(a, Remove::run(*logs, pool));

  EXPECT_FALSE(disk.exists(*renamed));
}

TEST_F(LogManagerTest, AReplicaThatMayLieInAFailedDirectoryIsNotCreatedAnew) {
  boot();
  ASSERT_TRUE(logs->dir_failed("/b"));

  EXPECT_EQ(create(0, kDirB, false).error(), ReplicaErrc::kafka_storage_error);
  EXPECT_EQ(create(0, kDirA, false)->log->directory(), "/a/t-0");
  EXPECT_EQ(create(1, kDirB, true)->log->directory(), "/a/t-1");  // New: it cannot lie there.
  EXPECT_EQ(logs->online_dirs(), std::vector<Uuid>{kDirA});
  EXPECT_EQ(logs->dir_failed("/a").error(), ReplicaErrc::log_dirs_all_failed);
}

// What a crash leaves between the two renames of a move (ADR 65).
TEST_F(LogManagerTest, OfTwoLogsOfOnePartitionTheLongerStays) {
  const std::vector<std::pair<int, int>> lengths{{3, 2}, {2, 3}, {2, 2}};
  for (int i = 0; i < 3; ++i) {
    leave("/a/t-" + std::to_string(i), lengths[i].first);
    leave("/b/t-" + std::to_string(i), lengths[i].second);
  }
  boot();

  EXPECT_EQ(logs->take(id_of(0).key)->log->directory(), "/a/t-0");
  EXPECT_EQ(logs->take(id_of(1).key)->log->directory(), "/b/t-1");
  EXPECT_EQ(logs->take(id_of(2).key)->log->directory(), "/a/t-2") << "where the metadata has it";
  for (const char* name : {"t-0", "t-1", "t-2"})
    EXPECT_NE(disk.exists(std::string("/a/") + name), disk.exists(std::string("/b/") + name));
  const auto is_remains = [](const std::string& path) { return path.ends_with("-stray/muir-remains"); };
  EXPECT_EQ(std::ranges::count_if(disk.paths(), is_remains), 3) << "the others expire";
}

TEST_F(LogManagerTest, ASecondLogWithRecordsThatTheFirstLacksDoesNotExpire) {
  leave("/a/t-0", 3, Offset{2});
  leave("/b/t-0", 2);
  leave_checkpoints("/a", 2);
  boot();

  EXPECT_EQ(logs->take(id_of(0).key)->log->directory(), "/a/t-0");
  const auto is_in_stray = [](const std::string& path) { return path.find("-stray/") != std::string::npos; };
  EXPECT_TRUE(std::ranges::any_of(disk.paths(), is_in_stray));
  EXPECT_TRUE(std::ranges::none_of(disk.paths(), [](const auto& path) { return path.ends_with("muir-remains"); }));
}

TEST_F(LogManagerTest, TwoLogsOfWhichTheMetadataKnowsNeitherStopTheStart) {
  leave("/a/t-0", 1);
  leave("/b/t-0", 1);
  assigned_dir = Uuid::from_halves(9, 3);
  logs = *start_manager();

  EXPECT_EQ(load().error(), ReplicaErrc::log_dir_duplicate);
}

TEST_F(LogManagerTest, AFutureLogWaitsBesideItsCurrentOne) {
  leave("/a/t-0", 2);
  leave("/b/t-0.0123456789abcdef0123456789abcdef-future", 1);
  boot();

  EXPECT_EQ(logs->take(id_of(0).key)->log->log_end_offset(), Offset{2});
  const auto future = logs->take_future(id_of(0).key);
  ASSERT_TRUE(future);
  EXPECT_EQ(future->log->log_end_offset(), Offset{1});
}

TEST_F(LogManagerTest, AFutureLogInTheDirectoryOfItsCurrentOneIsNotUsed) {
  leave("/a/t-0", 2);
  leave("/a/t-0.0123456789abcdef0123456789abcdef-future", 1);
  boot();
  EXPECT_EQ(logs->take(id_of(0).key)->log->log_end_offset(), Offset{2});
  EXPECT_FALSE(logs->take_future(id_of(0).key));
}

TEST_F(LogManagerTest, AFutureLogWithoutACurrentOneTakesItsPlaceUnlessADirectoryIsOffline) {
  leave("/b/t-0.0123456789abcdef0123456789abcdef-future", 1);
  logs = *start_manager();
  ASSERT_TRUE(logs->dir_failed("/a"));
  assigned_dir = kDirB;
  ASSERT_TRUE(load());
  EXPECT_FALSE(logs->take(id_of(0).key));
  EXPECT_EQ(create(0, kDirB, false).error(), ReplicaErrc::kafka_storage_error) << "the rest may be in /a";
  logs.reset();

  boot();

  const auto taken = logs->take(id_of(0).key);
  ASSERT_TRUE(taken);
  EXPECT_EQ(taken->log->directory(), "/b/t-0");
  EXPECT_EQ(taken->log->log_end_offset(), Offset{1});
}

TEST_F(LogManagerTest, ARecoveryPointBeyondTheEndOfALogIsLoweredBeforeAnythingIsAppended) {
  leave("/a/t-0", 2);
  const std::string_view beyond = "0\n1\nt 0 5\n", lowered = "0\n1\nt 0 2\n";
  const std::string path = "/a/" + std::string(storage::kRecoveryPointCheckpoint);
  disk.put(path, OwnedBytes(as_bytes(beyond).begin(), as_bytes(beyond).end()));

  boot();

  EXPECT_EQ(as_text(disk.content(path)), lowered);
}

TEST_F(LogManagerTest, ADirectoryStaysOnlineWithoutRoomForALowerRecoveryPoint) {
  leave("/a/t-0", 0);
  const auto beyond = as_bytes("0\n1\nt 0 5\n");
  disk.put("/a/" + std::string(storage::kRecoveryPointCheckpoint), OwnedBytes(beyond.begin(), beyond.end()));
  disk.set_capacity(0);

  boot();

  EXPECT_TRUE(logs->take(id_of(0).key));
  EXPECT_EQ(checkpointed("/a").front(), 5);
}

TEST_F(LogManagerTest, ADamagedCheckpointCostsARecoveryAndNothingElse) {
  boot();
  auto created = create(0);
  append(*created->log);
  ASSERT_TRUE(run(a, created->log->close()));
  created->log.reset();
  logs.reset();
  const auto text = as_bytes("0\nnonsense\n");
  disk.put("/a/recovery-point-offset-checkpoint", OwnedBytes(text.begin(), text.end()));
  boot();

  EXPECT_EQ(logs->take(id_of(0).key)->log->log_end_offset(), Offset{1});
}

}  // namespace
}  // namespace muir::server
