#include "server/broker/share/in_flight_records.h"

#include <cstdlib>
#include <limits>
#include <map>
#include <random>

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using std::chrono::seconds;
using wire::ErrorCode;
using enum AcknowledgeType;

OffsetRange range(std::int64_t first, std::int64_t end) { return {Offset{first}, Offset{end}}; }

// One share partition and its log, in the notation of KIP-932: "0-4:1" are offsets 0 to 4 in their first delivery.
struct SharePartitionRules : ::testing::Test {
  void produce(std::int64_t records, bool is_aborted = false) {
    const Offset first = log.empty() ? Offset{0} : log.back().offsets.end;
    log.push_back({{first, first + records}, is_aborted});
  }

  std::string fetch(std::string_view member, std::int64_t records_max = 500, bool is_record_limit = false) {
    const auto read = records.next_read(records_max, rules);
    if (!read) return "full";
    std::vector<LogBatch> batches;
    for (const LogBatch& batch : log)
      if (batch.offsets.end > read->first && (batches.empty() || batch.offsets.first < read->end))
        batches.push_back(batch);
    std::string text;
    const AcquireRequest request{member, records_max, batch_size, is_record_limit};
    for (const auto& [offsets, count] : records.acquire(request, read->first, batches, rules, now)) {
      text += (text.empty() ? "" : " ") + std::to_string(offsets.first.value) + "-" +
              std::to_string(offsets.end.value - 1) + ":" + std::to_string(count);
    }
    return text;
  }

  ErrorCode acknowledge(std::string_view member, std::int64_t first, std::int64_t last, AcknowledgeType type) {
    const std::int8_t types[] = {static_cast<std::int8_t>(type)};
    const Acknowledgement one[] = {{Offset{first}, Offset{last}, types}};
    return records.acknowledge(member, one, rules, now).error;
  }

  ShareState write() {
    ShareState update = records.begin_write();
    records.end_write(true);
    return update;
  }

  void pass(seconds time) { records.expire_locks(rules, now += time); }

  DeliveryRules rules;
  std::int64_t batch_size = 500;
  Instant now{};
  std::vector<LogBatch> log;
  InFlightRecords records = *InFlightRecords::restore({.start_offset = 0}, rules);
};

TEST_F(SharePartitionRules, AnAcquiredRecordIsNotAvailableToOtherMembers) {
  produce(3), produce(2);
  EXPECT_EQ(fetch("a", 3), "0-2:1");
  EXPECT_EQ(fetch("b"), "3-4:1");
  EXPECT_EQ(fetch("c"), "");
  EXPECT_EQ(acknowledge("b", 0, 2, accept), ErrorCode::INVALID_RECORD_STATE);
  EXPECT_FALSE(records.has_changes());
}

TEST_F(SharePartitionRules, TheStartOffsetPassesRecordsWhenAllEarlierOnesAreFinishedAndDurable) {
  produce(10);
  fetch("a");
  ASSERT_EQ(acknowledge("a", 2, 5, accept), ErrorCode::NONE);
  EXPECT_EQ(write(), (ShareState{0, 0, 0, 4, {{2, 5, 2, 1}}}));
  EXPECT_EQ(records.start_offset(), Offset{0});
  ASSERT_EQ(acknowledge("a", 0, 1, reject), ErrorCode::NONE);
  records.begin_write();
  records.end_write(false);
  EXPECT_EQ(records.start_offset(), Offset{0});
  EXPECT_EQ(write(), (ShareState{0, 0, 0, 6, {{0, 1, 4, 1}}}));
  EXPECT_EQ(records.start_offset(), Offset{6});
}

TEST_F(SharePartitionRules, AReleasedRecordIsDeliveredAgainBeforeNewOnes) {
  produce(4);
  fetch("a");
  produce(1);
  ASSERT_EQ(acknowledge("a", 1, 2, release), ErrorCode::NONE);
  EXPECT_EQ(fetch("b"), "1-2:2 4-4:1");
  EXPECT_EQ(write().batches, (std::vector<ShareStateBatch>{{1, 2, 0, 1}}));
}

TEST_F(SharePartitionRules, ALockExpiresUnlessItIsRenewed) {
  produce(2);
  fetch("a");
  pass(seconds(29));
  ASSERT_EQ(acknowledge("a", 1, 1, renew), ErrorCode::NONE);
  EXPECT_FALSE(records.has_changes());
  pass(seconds(1));
  EXPECT_EQ(records.next_lock_deadline(), now + seconds(29));
  EXPECT_EQ(acknowledge("a", 0, 0, accept), ErrorCode::INVALID_RECORD_STATE);
  EXPECT_EQ(fetch("b"), "0-0:2");
  rules.may_renew = false;
  EXPECT_EQ(acknowledge("a", 1, 1, renew), ErrorCode::INVALID_RECORD_STATE);
}

TEST_F(SharePartitionRules, TheEndOfASessionReleasesOnlyItsRecords) {
  produce(1), produce(1);
  fetch("a", 1), fetch("b", 1);
  records.release("b", rules);
  EXPECT_EQ(fetch("c"), "1-1:2");
}

TEST_F(SharePartitionRules, ARecordIsArchivedAtTheLimitOfDeliveries) {
  rules.delivery_count_limit = 2;
  produce(3);
  fetch("a"), pass(seconds(30));
  EXPECT_EQ(fetch("a"), "0-2:2");
  pass(seconds(30));
  EXPECT_EQ(fetch("a"), "");
  EXPECT_EQ(write().batches, (std::vector<ShareStateBatch>{{0, 2, 4, 2}}));
}

TEST_F(SharePartitionRules, LateDeliveriesAreHalvedAndTheLastHasOneRecord) {
  rules.delivery_count_limit = 6;
  produce(16);
  for (const char* expected : {"0-15:1", "0-15:2", "0-15:3", "0-7:4", "0-3:5", "0-0:6", "1-1:6"}) {
    EXPECT_EQ(fetch("a"), expected);
    records.release("a", rules);
  }
}

TEST_F(SharePartitionRules, ALateDeliveryHasNoOtherRecords) {
  produce(2), produce(2), produce(2);
  records = *InFlightRecords::restore({0, 0, 0, 0, {{0, 1, 0, 1}, {2, 3, 0, 3}}}, rules);
  EXPECT_EQ(fetch("a"), "0-1:2");
  EXPECT_EQ(fetch("a"), "2-2:4");
}

TEST_F(SharePartitionRules, BatchOptimizedModeCompletesABatchAndRecordLimitModeDoesNot) {
  produce(10), produce(10);
  EXPECT_EQ(fetch("a", 3), "0-9:1");
  EXPECT_EQ(fetch("b", 3, true), "10-12:1");
  EXPECT_EQ(fetch("c", 4, true), "13-16:1");
  records.release("a", rules);
  EXPECT_EQ(fetch("c", 2, true), "0-1:2");
  EXPECT_EQ(fetch("c", 2), "2-9:2");
}

TEST_F(SharePartitionRules, RangesHaveAboutTheBatchSize) {
  batch_size = 4;
  for (int i = 0; i < 5; ++i) produce(3);
  EXPECT_EQ(fetch("a"), "0-5:1 6-11:1 12-14:1");
}

TEST_F(SharePartitionRules, NoNewRecordIsAcquiredAtTheLimitOfLocks) {
  rules.record_locks_max = 100;
  for (int i = 0; i < 5; ++i) produce(40);
  EXPECT_EQ(fetch("a"), "0-119:1");
  EXPECT_EQ(fetch("b"), "full");
  acknowledge("a", 0, 0, release), acknowledge("a", 1, 119, accept), write();
  EXPECT_EQ(fetch("b"), "0-0:2");
  acknowledge("b", 0, 0, accept), write();
  EXPECT_EQ(fetch("b"), "120-199:1");
}

TEST_F(SharePartitionRules, AcknowledgementsOfAPartitionAreAtomic) {
  produce(4);
  fetch("a");
  const std::int8_t accepted[] = {1};
  const Acknowledgement beyond[] = {{Offset{0}, Offset{1}, accepted}, {Offset{2}, Offset{4}, accepted}};
  EXPECT_EQ(records.acknowledge("a", beyond, rules, now).error, ErrorCode::INVALID_REQUEST);
  const Acknowledgement twice[] = {{Offset{0}, Offset{1}, accepted}, {Offset{1}, Offset{3}, accepted}};
  EXPECT_EQ(records.acknowledge("a", twice, rules, now).error, ErrorCode::INVALID_RECORD_STATE);
  EXPECT_EQ(acknowledge("a", -1, std::numeric_limits<std::int64_t>::max(), accept), ErrorCode::INVALID_REQUEST);
  EXPECT_FALSE(records.has_changes());
  const std::int8_t each[] = {1, 0, 2, 3};
  const Acknowledgement mixed[] = {{Offset{0}, Offset{3}, each}};
  EXPECT_EQ(records.acknowledge("a", mixed, rules, now).error, ErrorCode::NONE);
  EXPECT_EQ(write().batches, (std::vector<ShareStateBatch>{{0, 0, 2, 1}, {1, 1, 4, 1}, {2, 2, 0, 1}, {3, 3, 4, 1}}));
}

TEST_F(SharePartitionRules, RecordsOfAbortedTransactionsAreArchivedWithoutDelivery) {
  produce(2), produce(3, true), produce(1);
  EXPECT_EQ(fetch("a"), "0-1:1 5-5:1");
  EXPECT_EQ(write().batches, (std::vector<ShareStateBatch>{{2, 4, 4, 1}}));
}

TEST_F(SharePartitionRules, RecordsThatCompactionHasRemovedAreArchived) {
  constexpr std::int64_t kFar = 5'000'000'000;
  produce(2);
  fetch("a");
  records.release("a", rules);
  log = {{range(kFar, kFar + 1)}};
  EXPECT_EQ(fetch("a"), "5000000000-5000000000:1");
  write();
  EXPECT_EQ(records.start_offset(), Offset{kFar});
}

TEST_F(SharePartitionRules, TheStartOffsetFollowsTheLogStartOffset) {
  produce(10);
  fetch("a");
  ASSERT_TRUE(records.skip_to(Offset{6}));
  EXPECT_EQ(acknowledge("a", 0, 3, accept), ErrorCode::NONE);
  EXPECT_EQ(acknowledge("a", 4, 9, release), ErrorCode::NONE);
  EXPECT_EQ(fetch("b"), "6-9:2");
}

TEST_F(SharePartitionRules, ADeadLetterIsWrittenAfterItsStateIsDurableAndIsArchivedAfterThat) {
  rules.has_dead_letter_queue = true;
  rules.delivery_count_limit = 2;
  produce(3);
  fetch("a"), acknowledge("a", 0, 1, reject), records.release("a", rules);
  fetch("a"), records.release("a", rules);
  EXPECT_TRUE(records.dead_letters(10).empty());
  const ShareState stored = write();
  const std::vector<DeadLetters> expected{{range(0, 2), 1, true}, {range(2, 3), 2, false}};
  EXPECT_EQ(records.dead_letters(10), expected);
  EXPECT_EQ(InFlightRecords::restore(stored, rules)->dead_letters(10), expected);
  EXPECT_EQ(records.dead_letters(1), (std::vector<DeadLetters>{{range(0, 1), 1, true}}));
  EXPECT_FALSE(records.skip_to(Offset{3}));
  records.archive(range(0, 3)), write();
  EXPECT_EQ(records.start_offset(), Offset{3});
}

TEST_F(SharePartitionRules, ANewLeaderDeliversTheRecordsThatWereOnlyAcquired) {
  produce(10);
  records = *InFlightRecords::restore({0, 0, 1, 0, {{1, 1, 2, 1}, {4, 5, 0, 2}, {6, 7, 4, 1}}}, rules);
  EXPECT_EQ(records.start_offset(), Offset{2});
  EXPECT_EQ(fetch("a"), "2-3:1 4-5:3 8-9:1");
}

TEST(InFlightRecords, RefusesAnInvalidStoredState) {
  constexpr std::int64_t kLargest = std::numeric_limits<std::int64_t>::max();
  for (const ShareStateBatch& batch :
       std::vector<ShareStateBatch>{{4, 6, 0, 1}, {7, 6, 0, 1}, {5, 6, 5, 1}, {5, 6, -1, 1}, {5, kLargest, 0, 1}})
    EXPECT_FALSE(InFlightRecords::restore({0, 0, 5, 0, {batch}}, {}));
  EXPECT_FALSE(InFlightRecords::restore({0, 0, -2, 0, {}}, {}));
}

TEST(Acknowledgement, IsWellFormedWithOrderedOffsetsAndKnownTypes) {
  const auto is_valid = [](std::int64_t first, std::int64_t last, std::vector<std::int8_t> types, bool renews = false) {
    const std::int8_t accepted[] = {1};
    const Acknowledgement two[] = {{Offset{0}, Offset{5}, accepted}, {Offset{first}, Offset{last}, types}};
    return are_well_formed(two, renews);
  };
  EXPECT_TRUE(is_valid(6, 9, {3}) && is_valid(6, 7, {0, 2}) && is_valid(6, 6, {4}, true));
  EXPECT_FALSE(is_valid(7, 6, {1}) || is_valid(4, 6, {1}) || is_valid(6, 6, {}) || is_valid(6, 8, {1, 1}));
  EXPECT_FALSE(is_valid(6, 6, {4}) || is_valid(6, 6, {5}, true) || is_valid(6, 6, {-1}));
}

// Applies random commands to a share partition, and merges what it writes as the share coordinator does.
class RandomHistory {
 public:
  explicit RandomHistory(std::uint32_t seed) : random_(seed) {
    rules_ = {seconds(10), static_cast<std::int32_t>(2 + below(6)), 30, true, below(2) == 0};
    for (Offset next{0}; next < Offset{150};) {
      const Offset first = next + (below(6) == 0 ? below(8) : 0);
      next = first + 1 + below(9);
      log_.push_back({{first, next}, below(10) == 0});
    }
  }

  void step() {
    const std::string member(1, static_cast<char>('a' + below(3)));
    const std::int64_t choice = below(100);
    if (choice < 30) return fetch(member);
    if (choice < 60) return acknowledge(member);
    if (choice < 64) return live_.release(member, rules_);
    if (choice < 70) return live_.expire_locks(rules_, now_ += seconds(below(8)));
    if (choice < 88) return write(below(5) != 0);
    if (choice < 94) return archive_dead_letters();
    if (choice < 96) return compact();
    compare_with_restored();
  }

  // Accepts everything that is left.  The start offset must reach the end of the log.
  void drain() {
    for (int round = 0; round < 1000 && live_.start_offset() < log_.back().offsets.end; ++round) {
      live_.expire_locks(rules_, now_ += seconds(10));
      fetch("a");
      for (const auto& [first, run] : RecordRuns(live_.runs()))
        if (run.state == DeliveryState::acquired) acknowledge("a", run.offsets, {1});
      write(true);
      archive_dead_letters();
    }
    EXPECT_EQ(live_.start_offset(), log_.back().offsets.end);
  }

 private:
  using Record = std::pair<std::int16_t, std::int8_t>;  // Delivery count and state: the greater one is stored.

  std::int64_t below(std::int64_t end) {
    return static_cast<std::int64_t>(random_() % static_cast<std::uint64_t>(end));
  }

  void fetch(const std::string& member) {
    const AcquireRequest request{member, 1 + below(20), below(10), below(2) == 0};
    const auto read = live_.next_read(request.records_max, rules_);
    if (!read) return;
    std::vector<LogBatch> batches;
    for (const LogBatch& batch : log_)
      if (batch.offsets.end > read->first && (batches.empty() || batch.offsets.first < read->end))
        batches.push_back(batch);
    const RecordRuns before = live_.runs();
    std::int64_t total = 0;
    for (const auto& [offsets, count] : live_.acquire(request, read->first, batches, rules_, now_)) {
      total += offsets.size();
      EXPECT_LE(count, rules_.delivery_count_limit);
      EXPECT_GE(offsets.first, live_.start_offset());
      for (const auto& [first, run] : before.overlapping(offsets)) {
        EXPECT_EQ(run.state, DeliveryState::available);
        EXPECT_EQ(run.delivery_count + 1, count);
      }
    }
    EXPECT_TRUE(!request.is_record_limit || total <= request.records_max);
  }

  void acknowledge(const std::string& member) {
    for (const auto& [first, run] : live_.runs()) {
      if (run.state != DeliveryState::acquired || run.member_id != member || below(3) == 0) continue;
      const Offset from = first + below(run.offsets.size());
      const OffsetRange offsets{from, from + 1 + below(run.offsets.end - from)};
      std::vector<std::int8_t> types(below(2) == 0 ? 1 : static_cast<std::size_t>(offsets.size()));
      for (std::int8_t& type : types) type = static_cast<std::int8_t>(below(5));
      return acknowledge(member, offsets, types);
    }
  }

  void acknowledge(const std::string& member, OffsetRange offsets, const std::vector<std::int8_t>& types) {
    const Acknowledgement one[] = {{offsets.first, offsets.end + -1, types}};
    EXPECT_EQ(live_.acknowledge("stranger", one, rules_, now_).error, ErrorCode::INVALID_RECORD_STATE);
    EXPECT_EQ(live_.acknowledge(member, one, rules_, now_).error, ErrorCode::NONE);
  }

  // Ends the write in progress, so that other commands come between its two steps, and begins the next one.
  void write(bool succeeds) {
    if (pending_ && (succeeds || below(2) == 0)) {
      stored_start_ = std::max(stored_start_, pending_->start_offset);
      for (const ShareStateBatch& batch : pending_->batches) {
        for (std::int64_t offset = batch.first_offset; offset <= batch.last_offset; ++offset)
          stored_[offset] = std::max(stored_[offset], Record{batch.delivery_count, batch.delivery_state});
      }
    }
    if (pending_) live_.end_write(succeeds);
    pending_ = live_.begin_write();
  }

  void archive_dead_letters() {
    for (const DeadLetters& letters : live_.dead_letters(1 + below(5))) {
      EXPECT_EQ(stored_[letters.offsets.first.value].second, static_cast<std::int8_t>(DeliveryState::archiving));
      live_.archive(letters.offsets);
    }
  }

  // The last batch of a log is never removed.
  void compact() {
    if (log_.size() > 1) log_.erase(log_.begin() + below(std::ssize(log_) - 1));
  }

  // Returns the state of each record as a new leader must see it: without the delivery in progress.
  static std::map<std::int64_t, Record> records_of(const InFlightRecords& state) {
    std::map<std::int64_t, Record> records;
    for (const auto& [first, run] : state.runs()) {
      Record record{run.delivery_count, static_cast<std::int8_t>(run.state)};
      if (run.state == DeliveryState::acquired) record = {run.delivery_count - 1, 0};
      for (Offset offset = first; offset < run.offsets.end && record != Record{}; ++offset)
        records[offset.value] = record;
    }
    return records;
  }

  void compare_with_restored() {
    write(true), write(true), write(true);
    ShareState stored{.start_offset = stored_start_};
    for (const auto& [offset, record] : stored_)
      if (offset >= stored_start_) stored.batches.push_back({offset, offset, record.second, record.first});
    const auto restored = InFlightRecords::restore(stored, rules_);
    ASSERT_TRUE(restored);
    EXPECT_EQ(restored->start_offset(), live_.start_offset());
    EXPECT_EQ(records_of(*restored), records_of(live_));
    if (below(3) != 0) return;
    live_ = *restored;  // The leader changes.
    pending_.reset();
  }

  std::mt19937 random_;
  DeliveryRules rules_;
  Instant now_{};
  std::vector<LogBatch> log_;
  InFlightRecords live_ = *InFlightRecords::restore({.start_offset = 0}, rules_);
  std::optional<ShareState> pending_;
  std::int64_t stored_start_ = 0;
  std::map<std::int64_t, Record> stored_;
};

TEST(InFlightRecords, LiveStateEqualsTheStateRestoredFromItsWrites) {
  const char* const one_seed = std::getenv("MUIR_SEED");
  const char* const seeds = std::getenv("MUIR_SEEDS");
  const auto first = static_cast<std::uint32_t>(one_seed != nullptr ? std::stoul(one_seed) : std::random_device{}());
  const std::uint64_t count = one_seed != nullptr ? 1 : std::stoul(seeds != nullptr ? seeds : "100");
  for (std::uint32_t i = 0; i < count && !HasFailure(); ++i) {
    SCOPED_TRACE("seed " + std::to_string(first + i));
    RandomHistory history(first + i);
    for (int step = 0; step < 300; ++step) history.step();
    history.drain();
  }
}

}  // namespace
}  // namespace muir::server
