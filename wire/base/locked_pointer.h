#pragma once

#include <memory>
#include <mutex>

namespace muir {

// A shared pointer to an immutable value, which any thread may read or replace.  std::atomic<std::shared_ptr> of gcc 12
// is no substitute: its load() unlocks without release order, so it races with store().
template <class Value>
class LockedPointer {
 public:
  std::shared_ptr<const Value> load() const {
    const std::lock_guard lock(mutex_);
    return value_;
  }

  // The former value is released outside of the lock.
  void store(std::shared_ptr<const Value> value) {
    const std::lock_guard lock(mutex_);
    value_.swap(value);
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const Value> value_;
};

}  // namespace muir
