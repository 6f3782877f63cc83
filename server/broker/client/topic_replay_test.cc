#include "server/broker/client/topic_replay.h"

#include <string>

#include <gtest/gtest.h>

#include "server/replica/partitions/special_timestamp.h"
#include "wire/record/batch_builder.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;
using wire::ErrorCode;

// A partition with one batch for each letter of `keys`.  A fetch returns one batch.
struct FakeLeader final : ClusterClient {
  Leader leader_of(const NamedPartition& /*partition*/) const override { return {id, NodeId{1}}; }

  Task<CallResult<Fetched>> fetch(const NamedPartition& /*partition*/, Offset from,
                                  std::chrono::milliseconds wait) override {
    if (from < start || from > end()) co_return CallError{ErrorCode::OFFSET_OUT_OF_RANGE, ""};
    Fetched fetched{{}, end() + -uncommitted};
    if (from >= fetched.high_watermark) {
      clock.advance(wait);
      co_return std::move(fetched);
    }
    wire::BatchBuilder builder({.base_offset = from});
    CHECK(builder.append({.timestamp = 1, .key = as_bytes(keys).subspan(static_cast<std::size_t>(from.value), 1)}));
    fetched.batches = *builder.build();
    if (from == damaged) fetched.batches.back() ^= std::byte{1};
    co_return std::move(fetched);
  }

  Task<CallResult<Offset>> list_offset(const NamedPartition& /*partition*/, std::int64_t timestamp) override {
    co_return timestamp == kEarliestTimestamp ? start : end();
  }

  // Leaves the response without partitions.
  Task<CallResult<ResponseFrame>> send(NodeId /*leader*/, MessagePair /*messages*/,
                                       std::chrono::milliseconds /*wait*/) override {
    co_return ResponseFrame();
  }

  Offset end() const { return Offset{std::ssize(keys)}; }

  ManualClock clock;
  Uuid id = Uuid::random();
  std::string keys = "abc";
  Offset start{0};
  Offset damaged = kNoOffset;
  std::int64_t uncommitted = 0;
};

struct ReplayedKeys final : ReplayTable {
  explicit ReplayedKeys(const TopicReplay::Settings& settings = {}) : replay(leader.clock, *this, {"t"}, settings) {}

  CallResult<> apply(std::string_view key, std::optional<ByteView> /*value*/) override {
    if (key == "!") return CallError{ErrorCode::INVALID_RECORD, ""};
    keys += key;
    return {};
  }
  void reset() override { keys.clear(); }

  // Returns the keys of the table, or the name of the error.
  std::string read(Offset end_min = kNoOffset, std::chrono::milliseconds wait = 0ms) {
    const auto done = replay.catch_up(leader, end_min, wait).run_inline();
    return done ? keys : std::string(name(done.error().code));
  }
  bool is_loaded() const { return replay.has_loaded(leader.id); }

  FakeLeader leader;
  TopicReplay replay;
  std::string keys;
};

TEST(TopicReplay, BeginsAtTheLogStartAndAppliesEachRecordOnce) {
  ReplayedKeys table;
  table.leader.start = Offset{1};
  EXPECT_EQ(table.read(), "bc");
  table.leader.keys += "d";
  EXPECT_EQ(table.read(), "bcd");
  EXPECT_TRUE(table.is_loaded());
}

TEST(TopicReplay, ReadsARecreatedTopicFromItsBeginning) {
  ReplayedKeys table;
  EXPECT_EQ(table.read(), "abc");
  table.leader.id = Uuid::random();
  table.leader.keys = "wxyz";
  EXPECT_FALSE(table.is_loaded());
  EXPECT_EQ(table.read(), "wxyz");
}

TEST(TopicReplay, ReportsLostRecordsAndReadsAgain) {
  ReplayedKeys table;
  EXPECT_EQ(table.read(), "abc");
  table.leader.keys = "a";
  EXPECT_EQ(table.read(), "OFFSET_OUT_OF_RANGE");
  EXPECT_FALSE(table.is_loaded());
  EXPECT_EQ(table.read(), "a");
}

TEST(TopicReplay, ReadsAgainWhenTombstonesMayHaveExpired) {
  ReplayedKeys table({.absence_max = 1h});
  EXPECT_EQ(table.read(), "abc");
  table.leader.start = Offset{2};
  table.leader.clock.advance(1h);
  EXPECT_EQ(table.read(), "abc");
  table.leader.clock.advance(61min);
  EXPECT_EQ(table.read(), "c");
}

TEST(TopicReplay, LoadsFromALaggingLeaderUnlessItNeedsTheTrueEnd) {
  ReplayedKeys lenient;
  ReplayedKeys strict({.needs_true_end = true});
  lenient.leader.uncommitted = strict.leader.uncommitted = 1;
  EXPECT_EQ(lenient.read(), "ab");
  EXPECT_EQ(strict.read(), "OFFSET_NOT_AVAILABLE");
  EXPECT_FALSE(strict.is_loaded());
  strict.leader.uncommitted = 0;
  EXPECT_EQ(strict.read(), "abc");
}

TEST(TopicReplay, WaitsForAnOffsetUntilItsTimeout) {
  ReplayedKeys table({.timeout = 1s});
  const Instant began = table.leader.clock.now();
  EXPECT_EQ(table.read(Offset{4}, 200ms), "OFFSET_NOT_AVAILABLE");
  EXPECT_EQ(table.leader.clock.now() - began, 1200ms);
}

TEST(TopicReplay, DoesNotPassACorruptOrRejectedRecord) {
  ReplayedKeys table;
  table.leader.keys = "ab!d";
  table.leader.damaged = Offset{1};
  EXPECT_EQ(table.read(), "CORRUPT_MESSAGE");
  table.leader.damaged = kNoOffset;
  EXPECT_EQ(table.read(), "INVALID_RECORD");
  EXPECT_EQ(table.read(), "INVALID_RECORD");
  EXPECT_EQ(table.keys, "ab");
}

TEST(ClusterClient, RejectsAResponseWithoutThePartition) {
  FakeLeader leader;
  EXPECT_EQ(leader.end_of_epoch({"t"}, Epoch{0}, kNoNode).run_inline().error().code, ErrorCode::UNKNOWN_SERVER_ERROR);
}

}  // namespace
}  // namespace muir::server
