#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "server/runtime/shard.h"

namespace muir::server {

// The result of a background task.  Requests wait for it until their deadlines, and the task goes on without them.
// Owner: shared by the task and the requests, on one shard.
template <class T>
class AwaitedResult {
 public:
  const std::optional<T>& value() const { return value_; }

  void set(T value) {
    value_.emplace(std::move(value));
    for (Sleep* const sleep : std::exchange(waiting_, {})) sleep->wake();
  }

  Task<void> wait_until(Instant deadline) {
    if (value_ || deadline <= Shard::current()->clock().now()) co_return;
    Sleep sleep(Shard::current()->timers(), deadline);
    waiting_.push_back(&sleep);
    co_await sleep;
    std::erase(waiting_, &sleep);
  }

 private:
  std::optional<T> value_;
  std::vector<Sleep*> waiting_;
};

}  // namespace muir::server
