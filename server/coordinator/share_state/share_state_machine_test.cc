#include "server/coordinator/share_state/share_state_machine.h"

#include <cstdlib>
#include <memory>
#include <random>
#include <set>
#include <tuple>

#include <gtest/gtest.h>

#include "server/coordinator/share_state/state_batches.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;
using wire::ErrorCode;
using Batches = std::vector<ShareStateBatch>;
using Operation = ShareStateOperation;

constexpr std::int8_t kAvailable = 0;
constexpr std::int8_t kAcknowledged = 2;
constexpr std::int8_t kArchived = 4;
constexpr milliseconds kColdInterval{1000};

SharePartitionKey key_of(std::int32_t partition) { return {"queue", Uuid::from_halves(1, 1), partition}; }

// MUIR_SEED repeats one seed.  MUIR_SEEDS sets how many are tried.
std::vector<std::uint64_t> state_seeds() {
  if (const char* const one = std::getenv("MUIR_SEED")) return {std::stoull(one)};
  const char* const count = std::getenv("MUIR_SEEDS");
  std::vector<std::uint64_t> all(count != nullptr ? std::stoull(count) : 20);
  for (std::uint64_t& seed : all) seed = std::random_device{}();
  return all;
}

// A share coordinator on a log in memory.
class ShareStateHarness {
 public:
  explicit ShareStateHarness(std::int32_t updates_per_snapshot = 500) : settings_{updates_per_snapshot, kColdInterval} {
    machine = load(Offset{0});
  }

  std::unique_ptr<ShareStateMachine> load(Offset start) {
    auto loaded = std::make_unique<ShareStateMachine>(
        settings_, [this](const SharePartitionKey& key) { return !missing.contains(key.partition); });
    for (auto i = static_cast<std::size_t>(start.value); i < log.size(); ++i) replay(*loaded, i);
    Effects none;
    loaded->loaded(now_, none);
    return loaded;
  }

  ShareStateResult run(ShareStateOperation operation, ShareState state = {}, std::int32_t partition = 0) {
    Effects effects;
    ShareStateResult result = machine->execute({operation, key_of(partition), std::move(state), {}}, now_, effects);
    needs_confirmed_leader = effects.needs_confirmed_leader;
    append(effects);
    return result;
  }

  void advance(milliseconds by) {
    for (const Instant end = now_.instant + by; now_.instant < end;) {
      const auto step = std::chrono::ceil<milliseconds>(std::min(end, *machine->next_deadline()) - now_.instant);
      now_ = {now_.instant + step, now_.wall_ms + step.count()};
      Effects effects;
      machine->tick(now_, effects);
      largest_tick = std::max(largest_tick, effects.records.size());
      append(effects);
    }
  }

  void append(const Effects& effects) {
    if (refuses_appends) {
      Effects none;
      if (effects.stored) effects.stored(ErrorCode::COORDINATOR_NOT_AVAILABLE, now_, none);
      return;
    }
    for (const CoordinatorRecord& record : effects.records) {
      log.push_back(record);
      replay(*machine, log.size() - 1);
    }
  }

  ShareStateRecord last_record() const { return *parse_share_state_record(log.back().key, value_of(log.back())); }

  std::unique_ptr<ShareStateMachine> machine;
  std::vector<CoordinatorRecord> log;
  std::set<std::int32_t> missing;  // Partitions that the cluster does not have.
  bool refuses_appends = false;
  bool needs_confirmed_leader = false;  // For the last command.
  std::size_t largest_tick = 0;

 private:
  static std::optional<ByteView> value_of(const CoordinatorRecord& record) {
    return record.value ? std::optional<ByteView>(*record.value) : std::nullopt;
  }

  void replay(ShareStateMachine& into, std::size_t i) const {
    const Offset offset{static_cast<std::int64_t>(i)};
    EXPECT_TRUE(into.replay({offset, kNoProducerId, log[i].key, value_of(log[i])}, false));
  }

  const ShareStateMachine::Settings settings_;
  Moment now_{Instant{std::chrono::hours{1}}, 1'700'000'000'000};
};

TEST(StateBatches, TheHigherDeliveryCountWinsAndThenTheHigherState) {
  EXPECT_EQ(combine_batches({{0, 9, kAvailable, 2}, {3, 4, kArchived, 1}, {6, 7, kAcknowledged, 2}}, 1),
            (Batches{{1, 5, kAvailable, 2}, {6, 7, kAcknowledged, 2}, {8, 9, kAvailable, 2}}));
}

TEST(StateBatches, AcceptsAnyOffsets) {
  EXPECT_EQ(combine_batches({{5, 4, 0, 1}, {INT64_MIN, INT64_MAX, 0, 1}, {INT64_MAX, INT64_MAX, 0, 2}}, INT64_MIN),
            (Batches{{INT64_MIN, INT64_MAX - 1, 0, 1}}));
}

TEST(StateBatches, EqualTheMaximumOfEachOffset) {
  for (const std::uint64_t seed : state_seeds()) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937_64 random(seed);
    const auto below = [&random](unsigned limit) { return static_cast<std::int16_t>(random() % limit); };
    const std::int64_t start = below(10);
    Batches batches;
    std::map<std::int64_t, std::pair<std::int16_t, std::int8_t>> expected, found;
    for (auto count = below(12); count > 0; --count) {
      const std::int64_t first = below(40);
      const auto& batch = batches.emplace_back(first, first + below(10), static_cast<std::int8_t>(below(5)), below(3));
      for (auto at = std::max(first, start); at <= batch.last_offset; ++at)
        expected[at] = std::max(expected[at], {batch.delivery_count, batch.delivery_state});
    }
    std::int64_t end = start;
    for (const ShareStateBatch& batch : combine_batches(batches, start)) {
      EXPECT_LE(end, batch.first_offset);
      for (end = batch.first_offset; end <= batch.last_offset; ++end)
        found[end] = {batch.delivery_count, batch.delivery_state};
    }
    EXPECT_EQ(found, expected);
  }
}

TEST(ShareStateMachine, OnlyAnInitializedPartitionIsReadAndWritten) {
  ShareStateHarness coordinator;
  EXPECT_EQ(coordinator.run(Operation::read).message, "Read operation on uninitialized share partition not allowed.");
  EXPECT_EQ(coordinator.run(Operation::write).error, ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(coordinator.run(Operation::read_summary).state, (ShareState{0, 0, -1, -1}));
  EXPECT_TRUE(coordinator.log.empty());
  coordinator.run(Operation::initialize, {.state_epoch = 2, .start_offset = 7});
  EXPECT_EQ(coordinator.run(Operation::read).state, (ShareState{2, 0, 7, 0}));
}

TEST(ShareStateMachine, OnlyAConfirmedLeaderSaysThatAPartitionHasNoState) {
  for (const Operation operation : {Operation::read, Operation::write}) {
    ShareStateHarness coordinator;
    coordinator.run(operation);
    EXPECT_TRUE(coordinator.needs_confirmed_leader);
    coordinator.run(Operation::initialize);
    EXPECT_FALSE(coordinator.needs_confirmed_leader);
    coordinator.run(operation);
    EXPECT_FALSE(coordinator.needs_confirmed_leader);
  }
}

TEST(ShareStateMachine, TheDeletionOfAPartitionWithoutStateWritesATombstone) {
  ShareStateHarness coordinator;
  EXPECT_EQ(coordinator.run(Operation::remove).error, ErrorCode::NONE);
  EXPECT_FALSE(coordinator.needs_confirmed_leader);
  ASSERT_EQ(coordinator.log.size(), 1U);
  EXPECT_FALSE(coordinator.last_record().value);
  EXPECT_TRUE(coordinator.load(Offset{0})->entries().empty());
}

TEST(ShareStateMachine, RefusesNegativeNumbersAndUnknownPartitions) {
  ShareStateHarness coordinator;
  coordinator.missing = {1};
  EXPECT_EQ(coordinator.run(Operation::remove, {}, -1).error, ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(coordinator.run(Operation::initialize, {.state_epoch = -1}).error, ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(coordinator.run(Operation::read, {.leader_epoch = -1}).message,
            "The leader epoch cannot be a negative number.");
  EXPECT_EQ(coordinator.run(Operation::initialize, {}, 1).error, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
}

TEST(ShareStateMachine, AReadFencesEarlierLeadersAlsoAfterARestart) {
  ShareStateHarness coordinator;
  coordinator.run(Operation::initialize);
  coordinator.run(Operation::read, {.leader_epoch = 3});
  coordinator.run(Operation::read, {.leader_epoch = 3});
  EXPECT_EQ(coordinator.log.size(), 2U);
  coordinator.machine = coordinator.load(Offset{0});
  EXPECT_EQ(coordinator.run(Operation::write, {.leader_epoch = 2}).error, ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(coordinator.run(Operation::read, {.leader_epoch = 2}).error, ErrorCode::FENCED_LEADER_EPOCH);
}

TEST(ShareStateMachine, AnInitializationDiscardsTheStateAndFencesItsWriters) {
  ShareStateHarness coordinator;
  coordinator.run(Operation::initialize, {.state_epoch = 2});
  coordinator.run(Operation::write, {2, 0, 10, 1, {{11, 11, kAcknowledged, 1}}});
  coordinator.run(Operation::initialize, {.state_epoch = 3, .start_offset = 4});
  EXPECT_EQ(coordinator.run(Operation::write, {2, 0, 12}).error, ErrorCode::FENCED_STATE_EPOCH);
  EXPECT_EQ(coordinator.run(Operation::initialize, {.state_epoch = 2}).error, ErrorCode::FENCED_STATE_EPOCH);
  EXPECT_EQ(coordinator.run(Operation::read).state, (ShareState{3, 0, 4, 0}));
}

TEST(ShareStateMachine, ALateWriteMovesNothingBack) {
  ShareStateHarness coordinator;
  coordinator.run(Operation::initialize);
  coordinator.run(Operation::write, {0, 0, 10, 2, {{12, 13, kAcknowledged, 1}}});
  coordinator.run(Operation::write, {0, 0, 5, 7, {{5, 12, kAvailable, 1}}});
  EXPECT_EQ(coordinator.run(Operation::read).state,
            (ShareState{0, 0, 10, 2, {{10, 11, kAvailable, 1}, {12, 13, kAcknowledged, 1}}}));
}

TEST(ShareStateMachine, WritesASnapshotAfterEnoughUpdates) {
  ShareStateHarness coordinator(2);
  coordinator.run(Operation::initialize);
  for (const std::int64_t offset : {1, 3}) {
    coordinator.run(Operation::write, {0, 0, 0, 0, {{offset, offset, kArchived, 1}}});
    EXPECT_EQ(coordinator.last_record().type, ShareStateRecord::Type::update);
  }
  EXPECT_EQ(coordinator.machine->first_needed_offset(), Offset{0});
  coordinator.run(Operation::write, {0, 0, 0, 0, {{2, 2, kArchived, 1}}});
  EXPECT_EQ(coordinator.last_record().value->state.batches, (Batches{{1, 3, kArchived, 1}}));
  EXPECT_EQ(coordinator.last_record().value->snapshot_epoch, 1);
  EXPECT_EQ(coordinator.machine->first_needed_offset(), Offset{3});
}

TEST(ShareStateMachine, WritesColdSnapshotsOnceAndInPieces) {
  ShareStateHarness coordinator;
  for (std::int32_t partition = 0; partition < 500; ++partition) coordinator.run(Operation::initialize, {}, partition);
  coordinator.advance(10 * kColdInterval);
  EXPECT_EQ(coordinator.log.size(), 1000U);
  EXPECT_EQ(coordinator.largest_tick, 200U);
  EXPECT_EQ(coordinator.machine->first_needed_offset(), Offset{500});
}

TEST(ShareStateMachine, RepeatsColdSnapshotsThatTheLogHasRefused) {
  ShareStateHarness coordinator;
  coordinator.run(Operation::initialize);
  coordinator.refuses_appends = true;
  coordinator.advance(3 * kColdInterval);
  coordinator.refuses_appends = false;
  coordinator.advance(3 * kColdInterval);
  EXPECT_EQ(coordinator.machine->first_needed_offset(), Offset{1});
}

TEST(ShareStateMachine, DeletesTheStateOfATopicWhoseDeletionItMissed) {
  ShareStateHarness coordinator;
  coordinator.run(Operation::initialize);
  coordinator.missing = {0};
  coordinator.advance(kColdInterval);
  EXPECT_TRUE(coordinator.machine->entries().empty());
  EXPECT_EQ(coordinator.machine->first_needed_offset(), Offset{2});
}

TEST(ShareStateMachine, SkipsRecordsThatItCannotRead) {
  ShareStateHarness coordinator;
  const CoordinatorRecord record = share_snapshot_record(key_of(0), {});
  for (std::size_t size = 0; size < record.value->size(); ++size) {
    const ByteView cut = ByteView(*record.value).first(size);
    EXPECT_FALSE(coordinator.machine->replay({Offset{0}, kNoProducerId, record.key, cut}, false));
  }
  EXPECT_TRUE(coordinator.machine->entries().empty());
}

std::map<SharePartitionKey, StoredShareState> stored_in(const ShareStateMachine& machine) {
  std::map<SharePartitionKey, StoredShareState> stored;
  for (const auto& [key, entry] : machine.entries()) stored.emplace(key, entry.stored);
  return stored;
}

TEST(ShareStateMachine, LiveStateEqualsReplayedStateAlsoAfterPruning) {
  for (const std::uint64_t seed : state_seeds()) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937_64 random(seed);
    const auto below = [&random](unsigned limit) { return static_cast<std::int16_t>(random() % limit); };
    ShareStateHarness coordinator(below(6));
    for (std::int32_t step = 0; step < 150; ++step) {
      coordinator.refuses_appends = below(10) == 0;
      const std::int64_t first = step / 4 + below(10);
      const ShareState state{step / 30 + below(2),
                             step / 20 + below(2),
                             step / 4 - below(3),
                             below(5),
                             {{first, first + below(5), static_cast<std::int8_t>(below(5)), below(4)}}};
      coordinator.run(below(2) == 0 ? Operation::write : static_cast<ShareStateOperation>(below(5)), state, below(3));
      if (below(10) == 0) coordinator.advance(milliseconds(below(100) * 20));
      if (below(30) == 0) coordinator.missing = {below(6)};
      if (step % 15 != 14) continue;
      const ShareStateMachine& live = *coordinator.machine;
      ASSERT_EQ(coordinator.load(Offset{0})->entries(), live.entries());
      ASSERT_EQ(stored_in(*coordinator.load(live.first_needed_offset())), stored_in(live));
    }
  }
}

}  // namespace
}  // namespace muir::server
