#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <utility>

namespace muir {

// An immutable value that is replaced rarely and read often, by any thread.  Each thread keeps a reference to the value
// that it has read last.  Reading the same one again takes no lock and writes no shared memory.
// A thread keeps one value of each type, until it reads another or ends.
template <class Value>
class PublishedValue {
 public:
  explicit PublishedValue(Value value = {}) { set(std::move(value)); }

  void set(Value value) {
    auto next = std::make_shared<const Value>(std::move(value));  // The former value is freed outside of the lock.
    const std::lock_guard lock(mutex_);
    value_.swap(next);
    newest_.store(value_.get());
  }

  // Returns the newest value.  It is valid until the calling thread reads a PublishedValue of this type again.
  const Value& get() const {
    // No other value gets the address of this one while the thread keeps it.
    static thread_local std::shared_ptr<const Value> kept;
    if (kept.get() != newest_.load()) kept = locked_value();
    return *kept;
  }

 private:
  std::shared_ptr<const Value> locked_value() const {
    const std::lock_guard lock(mutex_);
    return value_;
  }

  mutable std::mutex mutex_;
  std::shared_ptr<const Value> value_;
  std::atomic<const Value*> newest_{nullptr};
};

}  // namespace muir
