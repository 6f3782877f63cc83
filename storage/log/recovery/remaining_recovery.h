#pragma once

#include <atomic>
#include <cstddef>

#include "wire/base/process_singleton.h"

namespace muir::storage {

// One loader's part of what the process still has to load.  The totals are Kafka's remainingLogsToRecover and
// remainingSegmentsToRecover, for all directories and threads together.  Any thread may read them.
template <class Unit>
class RemainingRecovery {
 public:
  RemainingRecovery() = default;
  RemainingRecovery(const RemainingRecovery&) = delete;
  RemainingRecovery& operator=(const RemainingRecovery&) = delete;
  ~RemainingRecovery() { total_ -= own_; }

  static std::size_t total() { return process_singleton<Total>().count; }

  void add(std::size_t count) {
    own_ += count;
    total_ += count;
  }

  void finish_one() {
    --own_;
    --total_;
  }

 private:
  struct Total {
    std::atomic<std::size_t> count{0};
  };

  std::atomic<std::size_t>& total_ = process_singleton<Total>().count;
  std::atomic<std::size_t> own_{0};
};

using RemainingLogs = RemainingRecovery<class Log>;
using RemainingSegments = RemainingRecovery<class Segment>;  // Of the logs that are being recovered now.

}  // namespace muir::storage
