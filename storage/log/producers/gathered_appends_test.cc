// Appends that a Log writes together: the same results and files as single appends, with fewer writes.
#include "storage/log/producers/gathered_appends.h"

#include <deque>
#include <map>
#include <random>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "storage/log/batches_testing.h"
#include "storage/log/files/model_seeds_testing.h"

namespace muir::storage::testing {
namespace {

constexpr const char* kFirstSegment = "/data/t-0/00000000000000000000.log";

// The appends of one loop turn.
class Turn {
 public:
  void add(OwnedBytes batch, AppendOrigin origin = AppendOrigin::client) {
    pointers_.push_back(&appends_.emplace_back(LeaderAppend{batches_.emplace_back(std::move(batch)), origin}));
  }
  void add(const BatchSpec& spec) { add(make_batch(spec)); }

  void append_together(LogBench& bench) {
    bench.log->appender().append_together(pointers_, bench.leader_epoch).run_inline();
  }
  void append_one_by_one(LogBench& bench) {
    for (LeaderAppend* append : pointers_)
      bench.log->appender().append_together({&append, 1}, bench.leader_epoch).run_inline();
  }

  // Returns the first offset or the error of each append.
  std::vector<std::string> results() const {
    std::vector<std::string> texts;
    texts.reserve(appends_.size());
    for (const LeaderAppend& append : appends_) {
      if (!append.info) texts.push_back(append.info.error().message());
      if (append.info)
        texts.push_back(
            fmt::format("{}{}", append.info->first_offset.value, append.info->is_duplicate ? " again" : ""));
    }
    return texts;
  }

 private:
  std::deque<OwnedBytes> batches_;
  std::deque<LeaderAppend> appends_;
  std::vector<LeaderAppend*> pointers_;
};

using Texts = std::vector<std::string>;

std::string text_of(Errc errc) { return Error(errc).message(); }

BatchSpec idempotent(std::int64_t producer_id, std::int32_t sequence) {
  return {.producer_id = producer_id, .producer_epoch = 0, .base_sequence = sequence};
}

struct GatheredAppendsTest : ::testing::Test, LogBench {
  void SetUp() override {
    open();
    ASSERT_TRUE(append({}));
  }
  std::uint64_t disk_calls_of(Turn& turn) {
    const std::uint64_t before = disk.operations();
    turn.append_together(*this);
    return disk.operations() - before;
  }
};

TEST_F(GatheredAppendsTest, OneCallWritesTheBatchesOfSeveralProducers) {
  Turn turn;
  for (const BatchSpec& spec : {idempotent(1, 0), BatchSpec{}, idempotent(2, 0), idempotent(1, 1), idempotent(1, 2)})
    turn.add(spec);

  EXPECT_EQ(disk_calls_of(turn), 1U);
  EXPECT_EQ(turn.results(), (Texts{"1", "2", "3", "4", "5"}));
  EXPECT_EQ(log->producers().find(ProducerId{1})->last_sequence(), 2);
}

TEST_F(GatheredAppendsTest, OneCallIsLimitedInAppendsAndBytes) {
  Turn many;
  for (std::size_t i = 0; i <= GatheredAppends::kAppendsMax; ++i) many.add(BatchSpec{});
  EXPECT_EQ(disk_calls_of(many), 2U);

  Turn large;
  for (int i = 0; i < 3; ++i) large.add(BatchSpec{.value_bytes = GatheredAppends::kBytesMax / 3});
  EXPECT_EQ(disk_calls_of(large), 2U);
}

TEST_F(GatheredAppendsTest, ARefusedBatchTakesNoOffsets) {
  OwnedBytes damaged = make_batch({});
  damaged.back() ^= std::byte{1};
  Turn turn;
  turn.add(idempotent(1, 0));
  turn.add(std::move(damaged));
  turn.add(idempotent(1, 0));
  turn.add(idempotent(1, 7));
  turn.add(idempotent(1, 1));

  turn.append_together(*this);

  EXPECT_EQ(turn.results(),
            (Texts{"1", text_of(Errc::corrupt_batch), "1 again", text_of(Errc::out_of_order_sequence), "2"}));
}

TEST_F(GatheredAppendsTest, AFullDiskFailsOnlyTheAppendsThatDoNotFit) {
  const std::size_t batch_bytes = make_batch({}).size();
  std::size_t used = 0;
  for (const std::string& path : disk.paths()) used += disk.content(path).size();
  disk.set_capacity(used + 2 * batch_bytes + batch_bytes / 2);
  Turn turn;
  for (int sequence = 0; sequence < 4; ++sequence) turn.add(idempotent(1, sequence));

  turn.append_together(*this);

  EXPECT_EQ(turn.results(), (Texts{"1", "2", text_of(Errc::disk_full), text_of(Errc::disk_full)}));
  EXPECT_EQ(disk.content(kFirstSegment).size(), 3 * batch_bytes);
  disk.set_capacity(1 << 20);
  const auto retried = append(idempotent(1, 2));
  EXPECT_EQ(retried->first_offset, Offset{3});
  EXPECT_FALSE(retried->is_duplicate);
}

TEST_F(GatheredAppendsTest, AFailedWriteFailsItsAppendsAndLeavesNoBytes) {
  const OwnedBytes before = disk.content(kFirstSegment);
  disk.fail_operation(disk.operations());
  Turn turn;
  for (int i = 0; i < 3; ++i) turn.add(BatchSpec{});

  turn.append_together(*this);

  EXPECT_EQ(turn.results(), Texts(3, text_of(Errc::log_offline)));
  EXPECT_EQ(disk.content(kFirstSegment), before);
}

// Makes batches of four producers: mostly valid ones, also repeated ones, gaps, new epochs and markers.
class RandomProducers {
 public:
  explicit RandomProducers(std::uint64_t seed) : random_(seed) {}

  std::uint64_t dice(std::uint64_t sides) { return random_() % sides; }

  std::pair<OwnedBytes, AppendOrigin> next() {
    const auto id = static_cast<std::int64_t>(dice(5)) - 1;
    BatchSpec& spec = last_.try_emplace(id, id < 0 ? BatchSpec{} : idempotent(id, -1)).first->second;
    spec.is_transactional = id >= 2;
    if (id >= 2 && dice(4) == 0)
      return {make_marker(id, spec.producer_epoch, dice(2) == 0, 0), AppendOrigin::coordinator};
    if (id >= 0 && spec.base_sequence >= 0 && dice(8) == 0) return {make_batch(spec), AppendOrigin::client};
    if (id >= 0) spec.base_sequence += spec.records + (dice(30) == 0 ? 1 : 0);
    if (id >= 0 && dice(10) == 0) {
      ++spec.producer_epoch;
      spec.base_sequence = 0;
    }
    spec.records = static_cast<int>(1 + dice(3));
    spec.value_bytes = dice(80);
    spec.timestamp = kTestTime + static_cast<std::int64_t>(dice(1000));
    return {make_batch(spec), AppendOrigin::client};
  }

 private:
  std::mt19937_64 random_;
  std::map<std::int64_t, BatchSpec> last_;
};

void compare_with_single_appends(std::uint64_t seed) {
  RandomProducers producers(seed);
  LogBench together(seed);
  LogBench single(seed);
  together.config.segment_bytes = static_cast<std::int32_t>(500 + producers.dice(4000));
  together.config.index_interval_bytes = static_cast<std::int32_t>(1 + producers.dice(300));
  together.config.segment_index_bytes = static_cast<std::int32_t>(36 + producers.dice(200));
  together.config.segment_ms = static_cast<std::int64_t>(500 + producers.dice(1000));
  single.config = together.config;
  together.open();
  single.open();
  for (int round = 0; round < 6; ++round) {
    Turn one;
    Turn other;
    for (auto left = 1 + producers.dice(12); left > 0; --left) {
      const auto [batch, origin] = producers.next();
      one.add(batch, origin);
      other.add(batch, origin);
    }
    together.leader_epoch = single.leader_epoch = Epoch{round / 2};
    one.append_together(together);
    other.append_one_by_one(single);
    ASSERT_EQ(one.results(), other.results());
    ASSERT_EQ(together.log->producers().producers(), single.log->producers().producers());
  }
  together.close();
  single.close();
  ASSERT_EQ(together.disk.paths(), single.disk.paths());
  for (const std::string& path : single.disk.paths())
    ASSERT_EQ(together.disk.content(path), single.disk.content(path)) << path;
}

TEST(GatheredAppendsModel, GivesTheResultsAndFilesOfSingleAppends) {
  for_each_model_seed(1000, "GatheredAppendsModel.*", compare_with_single_appends);
}

}  // namespace
}  // namespace muir::storage::testing
