#pragma once

#include "server/runtime/metrics/shard_metrics.h"
#include "server/runtime/shard.h"

// Both classes are used on one shard, and do nothing if their metrics are null.
namespace muir::server {

// Measures consecutive steps of a coordinator.
class CoordinatorStopwatch {
 public:
  explicit CoordinatorStopwatch(CoordinatorMetrics* metrics)
      : metrics_(metrics), began_(metrics == nullptr ? Instant{} : Shard::current()->clock().now()) {}

  // Records the time since the construction or the last call.
  void end_step(CoordinatorMeasure step) {
    if (metrics_ == nullptr) return;
    const Instant now = Shard::current()->clock().now();
    metrics_->measures[step].add(microseconds_of(now - began_));
    began_ = now;
  }

 private:
  CoordinatorMetrics* const metrics_;
  Instant began_;
};

// Adds one to a level of a coordinator while it is raised, and at most until it is destroyed.
class CoordinatorFlag {
 public:
  CoordinatorFlag(CoordinatorMetrics* metrics, CoordinatorLevel level, bool is_raised)
      : level_(metrics == nullptr ? nullptr : &metrics->levels[level]) {
    set(is_raised);
  }
  CoordinatorFlag(const CoordinatorFlag&) = delete;
  CoordinatorFlag& operator=(const CoordinatorFlag&) = delete;
  ~CoordinatorFlag() { set(false); }

  void set(bool is_raised) {
    if (level_ != nullptr && is_raised != is_raised_) *level_ += is_raised ? 1 : -1;
    is_raised_ = is_raised;
  }

 private:
  std::int64_t* const level_;
  bool is_raised_ = false;
};

}  // namespace muir::server
