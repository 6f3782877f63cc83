#include "storage/log/state/resume_points.h"

#include <gtest/gtest.h>

#include "storage/disk/atomic_file.h"
#include "storage/log/batches_testing.h"

namespace muir::storage::testing {
namespace {

// A segment with an aborted and an open transaction, more index entries than stay in memory, and then a point.
struct ResumePointTest : ::testing::Test, LogBench {
  static constexpr int kBatches = 3000;

  ResumePointTest() {
    is_of_broker = has_other_copy = true;
    config.index_interval_bytes = 1;
    config.resume_point_bytes = 10'000;
    open();
    for (const int producer : {7, 8})
      EXPECT_TRUE(replicate(make_batch({.producer_id = producer,
                                        .producer_epoch = 0,
                                        .base_sequence = 0,
                                        .is_transactional = true,
                                        .base_offset = producer - 7,
                                        .leader_epoch = 0})));
    EXPECT_TRUE(replicate(make_marker(7, 0, true, 2)));
    fill_to(kBatches);
    clock.advance(std::chrono::milliseconds(ResumePoints::kIntervalMs));
    EXPECT_TRUE(log->flusher().has_timed_chores());
    EXPECT_TRUE(log->flusher().do_chores().run_inline());
    EXPECT_FALSE(log->flusher().has_timed_chores());
    fill_to(kBatches + 5);
    EXPECT_TRUE(log->flusher().flush().run_inline());
  }

  void fill_to(int end) {
    while (log->log_end_offset().value < end)
      ASSERT_TRUE(append({.timestamp = kTestTime + log->log_end_offset().value}));
  }

  void expect_whole() {
    EXPECT_EQ(log->log_end_offset(), Offset{kBatches + 5});
    EXPECT_EQ(log->last_stable_offset(), Offset{1});
    EXPECT_EQ(log->reader().aborted_transactions(Offset{0}, Offset{3}).run_inline()->size(), 1U);
    for (Offset offset{0}; offset < log->log_end_offset(); offset = offset + 97)
      EXPECT_EQ(wire::BatchView::parse(*read(offset, 1))->base_offset(), offset);
    EXPECT_LE(log->index_memory_bytes(), 16U << 10);
  }
};

TEST_F(ResumePointTest, ARecoveryReadsOnlyTheBatchesAfterIt) {
  for (int round = 0; round < 2; ++round) {
    expect_whole();
    crash();
    open();
    EXPECT_EQ(log->recovery().bytes_walked, 5 * make_batch({}).size());
  }
}

TEST_F(ResumePointTest, IsIgnoredIfAFileThatItNeedsIsDamaged) {
  for (const std::string name : {"muir-resume-point", "00000000000000000000.index", "00000000000000000000.timeindex",
                                 "00000000000000000000.txnindex"}) {
    SCOPED_TRACE(name);
    ASSERT_TRUE(log->flusher().store_resume_point().run_inline());
    crash();
    ASSERT_TRUE(write_atomically(disk, "/data/t-0/" + name, {}).run_inline());
    open();
    EXPECT_EQ(log->recovery().bytes_walked, log->size_bytes());
    expect_whole();
  }
}

TEST_F(ResumePointTest, IsIgnoredAfterItsBatchWasReplaced) {
  ASSERT_TRUE(log->truncator().truncate_to(Offset{100}).run_inline());
  leader_epoch = Epoch{1};
  fill_to(kBatches + 5);
  ASSERT_TRUE(log->flusher().flush().run_inline());
  expect_whole();
  crash();
  open();
  EXPECT_EQ(log->recovery().bytes_walked, log->size_bytes());
  expect_whole();
}

TEST_F(ResumePointTest, ATruncationAfterItKeepsTheProducers) {
  ASSERT_TRUE(replicate(make_marker(8, 0, true, kBatches + 5)));
  ASSERT_TRUE(log->truncator().truncate_to(Offset{kBatches + 5}).run_inline());
  expect_whole();
}

TEST_F(ResumePointTest, KeepsTheLastFiveBatchesOfAProducer) {
  for (int sequence = 0; sequence < 300; ++sequence)
    ASSERT_TRUE(append({.producer_id = 9, .producer_epoch = 0, .base_sequence = sequence}));
  const auto before = log->producers().producers();
  ASSERT_TRUE(log->flusher().store_resume_point().run_inline());
  crash();
  open();
  EXPECT_EQ(log->recovery().bytes_walked, 0U);
  EXPECT_EQ(log->producers().producers().at(ProducerId{9}).batches().size(), 5U);
  EXPECT_TRUE(log->producers().producers() == before);
}

}  // namespace
}  // namespace muir::storage::testing
