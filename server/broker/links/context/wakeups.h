#pragma once

#include <cstdint>
#include <map>

#include "server/runtime/shard.h"

namespace muir::server {

// Pauses that end early at an event.  Owner: one shard.
class Wakeups {
 public:
  explicit Wakeups(Shard& shard) : shard_(shard) {}
  Wakeups(const Wakeups&) = delete;

  // Returns after `time` or the next notify(), and at once after stop().
  Task<void> wait(Instant::duration time) {
    if (is_stopped_) co_return;
    Sleep sleep(shard_.timers(), shard_.clock().now() + time);
    const std::uint64_t number = next_number_++;
    waiting_[number] = &sleep;
    co_await sleep;
    waiting_.erase(number);
  }

  // Resumes the tasks that wait now, before it returns.
  void notify() {
    const std::uint64_t end = next_number_;
    while (!waiting_.empty() && waiting_.begin()->first < end) waiting_.extract(waiting_.begin()).mapped()->wake();
  }

  void stop() {
    is_stopped_ = true;
    notify();
  }
  bool is_stopped() const { return is_stopped_; }

 private:
  Shard& shard_;
  std::map<std::uint64_t, Sleep*> waiting_;
  std::uint64_t next_number_ = 0;
  bool is_stopped_ = false;
};

}  // namespace muir::server
