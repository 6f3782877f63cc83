#pragma once

// For tests: runs the same random operations on a Log and a LogModel.  The same seed gives the same operations.

#include <random>
#include <string>
#include <vector>

#include "storage/log/log_model_testing.h"

namespace muir::storage::testing {

class LogStory {
 public:
  explicit LogStory(std::uint64_t seed);

  // Stops at the first difference, and prints all operations up to it.
  void run(int steps);

 private:
  Log& log() { return *bench_.log; }
  std::uint64_t dice(std::uint64_t sides) { return random_() % sides; }
  Offset any_offset(Offset end);
  void step();
  void note(const std::string& what);

  // Commands (log_model_commands_test.cc).
  BatchSpec random_batch();
  bool make_of_a_producer(BatchSpec& spec);
  void append();
  void append_together();
  void end_transaction();
  void replicate();
  void remember(const OwnedBytes& bytes, const BatchSpec& spec);
  void remember_marker(const OwnedBytes& bytes, bool aborts);
  void move_high_watermark();
  void truncate();
  void start_again();
  void delete_records();
  void delete_old_segments();
  void roll();
  void chores();

  // Comparisons of log and model (log_model_checks_test.cc).
  void check_read();
  bool may_begin_segment(Offset end_before, Offset base_offset) const;
  void check_time();
  void check_transactions();
  void check_aborted(Offset from, Offset upper, const std::vector<AbortedTxn>& told, bool may_tell_more);
  void check_last_stable_offset();
  void check_producers();
  void check_everything();

  // Restarts, crashes and disk faults (log_model_faults_test.cc).
  void restart();
  void crash();
  void fail_an_operation();
  void come_back(Offset durable);
  void forget_lost(Offset durable);
  std::set<Offset> offsets_in_files() const;

  LogBench bench_;
  std::mt19937_64 random_;
  LogModel model_;
  Epoch epoch_{0};
  bool lags_ = false;  // The high watermark stays behind the end of the log.
  std::vector<std::string> history_;
};

}  // namespace muir::storage::testing
