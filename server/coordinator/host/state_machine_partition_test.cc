#include "server/coordinator/host/state_machine_partition.h"

#include <gtest/gtest.h>

#include "server/replica/partitions/partitions_testing.h"
#include "wire/record/batch_builder.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;
using testing::Pending;
using wire::ErrorCode;

const std::vector<NodeId> kBoth{NodeId{1}, NodeId{2}};

OwnedBytes bytes_of(std::string_view text) {
  const ByteView view = as_bytes(text);
  return {view.begin(), view.end()};
}

// Stores the keys of its records, and counts the calls that it gets.
struct Notes final : StateMachine {
  bool replay(const ReplayedRecord& record, bool is_live) override {
    if (as_text(record.key) == "unreadable") return false;
    keys.emplace_back(as_text(record.key));
    live += is_live;
    if (record.producer_id != kNoProducerId) keys.back() += " of " + std::to_string(record.producer_id.value);
    return true;
  }
  void replay_end_of_transaction(ProducerId, bool is_commit) override {
    keys.emplace_back(is_commit ? "commit" : "abort");
  }
  void loaded(Moment, Effects&) override { is_loaded = true; }
  void unloaded(Effects& effects) override {
    effects.answers.push_back([this] { ++unload_replies; });
  }
  std::optional<Instant> next_deadline() const override { return deadline; }
  void tick(Moment, Effects& effects) override {
    deadline.reset();
    effects.records.push_back({bytes_of("tick"), std::nullopt});
  }

  std::vector<std::string> keys;
  int live = 0;
  int unload_replies = 0;
  bool is_loaded = false;
  std::optional<Instant> deadline;
};

struct StateMachinePartitionTest : ::testing::Test, testing::TestBroker {
  std::shared_ptr<StateMachinePartition> make(const std::shared_ptr<Partition>& on, LogWrites writes = {}) {
    const auto make_notes = [] { return std::make_unique<Notes>(); };
    auto coordinator = std::make_shared<StateMachinePartition>(home(on), on, make_notes, writes);
    notes = &static_cast<Notes&>(coordinator->machine());
    return coordinator;
  }

  // Returns a loaded coordinator on a partition that needs both replicas, and has them.
  std::shared_ptr<StateMachinePartition> make_replicated() {
    partition = open(1, {}, 2);
    set_isr(kBoth);
    auto coordinator = make(partition);
    load(*coordinator);
    return coordinator;
  }
  void set_isr(const std::vector<NodeId>& isr) {
    const std::int32_t epoch = partition->state().partition_epoch() + 1;
    EXPECT_TRUE(
        run(home(partition), partition->roles().become_leader({NodeId{1}, Epoch{0}, epoch, kBoth, isr, {}, {}})));
  }
  void replicate() {
    const FetchReader follower{FetchIsolation::log_end, true, NodeId{2}, 102};
    EXPECT_TRUE(read(partition, partition->log().log_end_offset().value, follower));
  }

  Pending<ErrorCode> query(StateMachinePartition& coordinator, std::vector<std::string>& keys) {
    const auto copy = [&keys](const StateMachine& machine) { keys = static_cast<const Notes&>(machine).keys; };
    return start(home(partition), coordinator.read(copy));
  }

  void load(StateMachinePartition& coordinator) { run(home(partition), loaded(coordinator)); }
  static Task<bool> loaded(StateMachinePartition& coordinator) {
    co_await coordinator.load();
    co_return true;
  }
  void unload(StateMachinePartition& coordinator) { run(home(partition), unloaded(coordinator)); }
  static Task<bool> unloaded(StateMachinePartition& coordinator) {
    co_await coordinator.unload();
    co_return true;
  }

  Pending<ErrorCode> write(StateMachinePartition& coordinator, std::string key, Effects::Stored stored = nullptr) {
    StateMachinePartition::Decide decide = [key, stored](Moment, Effects& effects) {
      effects.records.push_back({bytes_of(key), bytes_of("value")});
      effects.stored = stored;
    };
    return start(home(partition), coordinator.execute(std::move(decide)));
  }

  Pending<ErrorCode> read_keys(StateMachinePartition& coordinator, std::size_t& count) {
    StateMachinePartition::Decide decide = [this, &count](Moment, Effects&) { count = notes->keys.size(); };
    return start(home(partition), coordinator.execute(std::move(decide)));
  }

  std::shared_ptr<Partition> partition = open(0);
  Notes* notes = nullptr;
};

TEST_F(StateMachinePartitionTest, ReplaysAcceptedRecordsBeforeItResponds) {
  lead(partition);
  const auto coordinator = make(partition);
  load(*coordinator);

  EXPECT_EQ(**write(*coordinator, "one"), ErrorCode::NONE);
  EXPECT_EQ(**write(*coordinator, "two"), ErrorCode::NONE);

  EXPECT_EQ(notes->keys, (std::vector<std::string>{"one", "two"}));
  EXPECT_EQ(notes->live, 2);
  EXPECT_EQ(partition->log().log_end_offset(), Offset{2});
  unload(*coordinator);
}

TEST_F(StateMachinePartitionTest, LoadsTheSameStateFromTheLog) {
  lead(partition);
  LogWrites compressed;
  compressed.compression.type = wire::CompressionType::gzip;
  const auto first = make(partition, compressed);
  load(*first);
  for (int i = 0; i < 20; ++i) write(*first, std::to_string(i));
  const auto known = notes->keys;
  unload(*first);

  const auto second = make(partition);
  load(*second);

  EXPECT_TRUE(notes->is_loaded);
  EXPECT_EQ(notes->keys, known);
  EXPECT_EQ(notes->live, 0);
  unload(*second);
}

TEST_F(StateMachinePartitionTest, ContinuesAFailedLoadWhenTheLogIsRepaired) {
  lead(partition);
  const auto first = make(partition);
  load(*first);
  write(*first, "one");
  const std::uint64_t second_batch = partition->log().size_bytes();
  write(*first, "two");
  unload(*first);
  const auto flip_length = [&] { disk.flip_bit("/data/t-0/00000000000000000000.log", second_batch + 8, 7); };
  flip_length();
  disk.evict("/data/t-0/00000000000000000000.log");
  pass(std::chrono::minutes(1));

  const auto second = make(partition);
  start(home(partition), loaded(*second));
  pass(milliseconds(2));
  pass(milliseconds(5'001));
  EXPECT_EQ(**write(*second, "early"), ErrorCode::NOT_COORDINATOR);
  flip_length();
  pass(milliseconds(5'001));

  EXPECT_EQ(**write(*second, "three"), ErrorCode::NONE);
  EXPECT_EQ(notes->keys, (std::vector<std::string>{"one", "two", "three"}));
  unload(*second);
}

TEST_F(StateMachinePartitionTest, ReplaysTransactionsAsItHasWrittenThem) {
  lead(partition);
  const auto first = make(partition);
  load(*first);
  const ProducerIdAndEpoch producer{ProducerId{7}, 0};
  const auto note = [](Moment, Effects& effects) { effects.records.push_back({bytes_of("one"), bytes_of("value")}); };

  EXPECT_EQ(run(home(partition), first->execute(note, {producer})), ErrorCode::NONE);
  EXPECT_EQ(partition->log().last_stable_offset(), Offset{0});
  EXPECT_EQ(run(home(partition), first->end_transaction({{producer.id, 1}, false, Epoch{0}})), ErrorCode::NONE);
  EXPECT_EQ(run(home(partition), first->execute(note, {producer})), ErrorCode::INVALID_PRODUCER_EPOCH);

  const std::vector<std::string> expected{"one of 7", "abort"};
  EXPECT_EQ(notes->keys, expected);
  unload(*first);
  const auto second = make(partition);
  load(*second);
  EXPECT_EQ(notes->keys, expected);
  unload(*second);
}

TEST_F(StateMachinePartitionTest, RefusesCommandsUntilItIsLoaded) {
  lead(partition);
  const auto coordinator = make(partition);

  EXPECT_EQ(**write(*coordinator, "early"), ErrorCode::COORDINATOR_LOAD_IN_PROGRESS);

  load(*coordinator);
  EXPECT_EQ(**write(*coordinator, "late"), ErrorCode::NONE);
  EXPECT_EQ(notes->keys, std::vector<std::string>{"late"});
  unload(*coordinator);
}

TEST_F(StateMachinePartitionTest, ChangesNothingIfTheLogRefusesTheRecords) {
  lead(partition, kBoth, {NodeId{1}});
  const auto lonely = open(1, {}, 2);
  partition = lonely;
  lead(partition, kBoth, {NodeId{1}});
  const auto coordinator = make(partition);
  load(*coordinator);
  std::optional<ErrorCode> told;

  const auto result =
      write(*coordinator, "lost", [&](std::optional<ErrorCode> failure, Moment, Effects&) { told = failure; });

  EXPECT_EQ(**result, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_EQ(told, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_TRUE(notes->keys.empty());
  unload(*coordinator);
}

TEST_F(StateMachinePartitionTest, MakesTheChangesOfAcceptedRecordsOnlyAndBeforeTheirReplay) {
  const auto coordinator = make_replicated();
  const auto decide = [this](Moment, Effects& effects) {
    effects.records.push_back({bytes_of("record"), std::nullopt});
    effects.if_accepted.emplace_back([this](Effects&) { notes->keys.emplace_back("accepted"); });
  };
  start(home(partition), coordinator->execute(decide));
  replicate();
  set_isr({NodeId{1}});

  EXPECT_EQ(run(home(partition), coordinator->execute(decide)), ErrorCode::COORDINATOR_NOT_AVAILABLE);

  EXPECT_EQ(notes->keys, (std::vector<std::string>{"accepted", "record"}));
  unload(*coordinator);
}

TEST_F(StateMachinePartitionTest, TellsTheMachineOfARefusalBeforeTheNextCommand) {
  const auto coordinator = make_replicated();
  set_isr({NodeId{1}});
  std::vector<std::string> events;
  TaskGroup queued;
  const auto next = [&events](Moment, Effects&) { events.emplace_back("next"); };
  const auto refused = [&](Moment, Effects& effects) {
    effects.records.push_back({bytes_of("lost"), std::nullopt});
    effects.stored = [&events](std::optional<ErrorCode>, Moment, Effects&) { events.emplace_back("refused"); };
    queued.spawn("next",
                 testing::keep_result(coordinator->execute(next), std::make_shared<std::optional<ErrorCode>>()));
  };

  run(home(partition), coordinator->execute(refused));

  EXPECT_EQ(events, (std::vector<std::string>{"refused", "next"}));
  unload(*coordinator);
}

TEST_F(StateMachinePartitionTest, ServesCommandsWithoutRecordsWithTooFewReplicas) {
  const auto coordinator = make_replicated();
  write(*coordinator, "one");
  replicate();
  set_isr({NodeId{1}});
  std::size_t seen = 0;

  EXPECT_EQ(*read_keys(*coordinator, seen), ErrorCode::NONE);
  EXPECT_EQ(*write(*coordinator, "two"), ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_EQ(*read_keys(*coordinator, seen), ErrorCode::NONE);

  EXPECT_EQ(seen, 1U);
  unload(*coordinator);
}

TEST_F(StateMachinePartitionTest, ReadsOnlyCommittedRecordsWhileTheLastOnesLackReplicas) {
  const auto coordinator = make_replicated();
  write(*coordinator, "one");
  replicate();
  write(*coordinator, "two");
  std::vector<std::string> early;
  std::vector<std::string> keys;
  const auto waiting = query(*coordinator, early);
  set_isr({NodeId{1}});

  EXPECT_EQ(*query(*coordinator, keys), ErrorCode::NONE);
  EXPECT_EQ(keys, std::vector<std::string>{"one"});
  pass(milliseconds(5'001));
  EXPECT_EQ(*waiting, ErrorCode::NONE);
  EXPECT_EQ(early, keys);

  set_isr(kBoth);
  replicate();
  EXPECT_EQ(*query(*coordinator, keys), ErrorCode::NONE);
  EXPECT_EQ(keys, (std::vector<std::string>{"one", "two"}));
  unload(*coordinator);
}

TEST_F(StateMachinePartitionTest, ReadsAllRecordsOfFormerLeadersWithTooFewReplicas) {
  const auto first = make_replicated();
  write(*first, "one");
  set_isr({NodeId{1}});
  pass(milliseconds(5'001));
  unload(*first);
  const auto second = make(partition);
  load(*second);
  std::vector<std::string> keys;

  EXPECT_EQ(*query(*second, keys), ErrorCode::NONE);

  EXPECT_EQ(keys, std::vector<std::string>{"one"}) << "the high watermark of a new leader can be too low";
  unload(*second);
}

TEST_F(StateMachinePartitionTest, RespondsWhenTheReplicasHaveTheRecords) {
  lead(partition, kBoth, kBoth);
  const auto coordinator = make(partition);
  load(*coordinator);
  int stored = 0;
  const auto written =
      write(*coordinator, "one", [&](std::optional<ErrorCode> failure, Moment, Effects&) { stored += !failure; });
  std::size_t seen = 0;
  const auto reading = read_keys(*coordinator, seen);
  EXPECT_EQ(seen, 1u);
  EXPECT_FALSE(*written);
  EXPECT_FALSE(*reading) << "the record that it has read may still be lost";
  EXPECT_EQ(stored, 0);

  EXPECT_TRUE(read(partition, 1, {FetchIsolation::log_end, true, NodeId{2}, 102}));
  turns();

  EXPECT_EQ(**written, ErrorCode::NONE);
  EXPECT_EQ(**reading, ErrorCode::NONE);
  EXPECT_EQ(stored, 1);
  unload(*coordinator);
}

TEST_F(StateMachinePartitionTest, FailsPendingCommandsWhenTheLeadershipIsLost) {
  lead(partition, kBoth, kBoth);
  const auto coordinator = make(partition);
  load(*coordinator);
  std::optional<ErrorCode> told;
  const auto written =
      write(*coordinator, "one", [&](std::optional<ErrorCode> failure, Moment, Effects&) { told = failure; });

  follow(partition, 1);
  turns();

  EXPECT_EQ(**written, ErrorCode::NOT_COORDINATOR);
  EXPECT_EQ(told, ErrorCode::NOT_COORDINATOR);
  unload(*coordinator);
}

TEST_F(StateMachinePartitionTest, StopsWaitingForReplicasAfterTheCommitTimeout) {
  lead(partition, kBoth, kBoth);
  LogWrites writes;
  writes.commit_timeout = milliseconds(100);
  const auto coordinator = make(partition, writes);
  load(*coordinator);
  const auto written = write(*coordinator, "one");

  pass(milliseconds(99));
  EXPECT_FALSE(*written);
  pass(milliseconds(2));

  EXPECT_EQ(**written, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  unload(*coordinator);
}

TEST_F(StateMachinePartitionTest, WritesRecordsThatAreRequestedAfterTheCommit) {
  lead(partition);
  const auto coordinator = make(partition);
  load(*coordinator);

  write(*coordinator, "one", [](std::optional<ErrorCode>, Moment, Effects& then) {
    then.records.push_back({bytes_of("two"), std::nullopt});
  });

  EXPECT_EQ(notes->keys, (std::vector<std::string>{"one", "two"}));
  unload(*coordinator);
}

TEST_F(StateMachinePartitionTest, CallsTickAtTheDeadlineOfTheMachine) {
  lead(partition);
  const auto coordinator = make(partition);
  load(*coordinator);
  StateMachinePartition::Decide decide = [this](Moment now, Effects&) {
    notes->deadline = now.instant + milliseconds(50);
  };
  start(home(partition), coordinator->execute(std::move(decide)));

  pass(milliseconds(49));
  EXPECT_TRUE(notes->keys.empty());
  pass(milliseconds(2));

  EXPECT_EQ(notes->keys, std::vector<std::string>{"tick"});
  unload(*coordinator);
}

TEST_F(StateMachinePartitionTest, UnloadingFailsWaitingAndLaterCommands) {
  lead(partition);
  const auto coordinator = make(partition);
  load(*coordinator);

  unload(*coordinator);

  EXPECT_EQ(notes->unload_replies, 1);
  EXPECT_EQ(**write(*coordinator, "late"), ErrorCode::NOT_COORDINATOR);
}

TEST_F(StateMachinePartitionTest, SkipsARecordThatItsMachineCannotRead) {
  lead(partition);
  const auto first = make(partition);
  load(*first);
  write(*first, "one");
  unload(*first);
  wire::BatchBuilder builder({});
  const OwnedBytes key = bytes_of("unreadable");
  ASSERT_TRUE(builder.append({.timestamp = clock.wall_ms(), .key = ByteView(key), .value = {}, .headers = {}}));
  auto batch = builder.build();
  ASSERT_TRUE(batch);
  ASSERT_FALSE(
      run(home(partition), partition->appender().append(*batch, true, storage::AppendOrigin::coordinator)).error);

  const auto second = make(partition);
  load(*second);

  EXPECT_TRUE(second->is_active());
  EXPECT_EQ(notes->keys, std::vector<std::string>{"one"});
  unload(*second);
}

TEST_F(StateMachinePartitionTest, WritesRecordsThatNeedNotBeAtomicInSeveralBatches) {
  lead(partition);
  const auto coordinator = make(partition);
  load(*coordinator);
  StateMachinePartition::Decide decide = [](Moment, Effects& effects) {
    effects.is_atomic = false;
    for (int i = 0; i < 1200; ++i) effects.records.push_back({bytes_of(std::to_string(i)), std::nullopt});
  };

  EXPECT_EQ(**start(home(partition), coordinator->execute(std::move(decide))), ErrorCode::NONE);

  EXPECT_EQ(notes->keys.size(), 1200u);
  EXPECT_EQ(notes->keys.back(), "1199");
  unload(*coordinator);
}

}  // namespace
}  // namespace muir::server
