#pragma once

#include <list>
#include <mutex>
#include <optional>

#include "wire/base/clock.h"

namespace muir::server {

// The calls to the disks of the log directories that are in progress on other threads than the shards.
// Any thread may use it.
class DiskCalls {
 public:
  // One call, while the object lives.
  class Call {
   public:
    explicit Call(DiskCalls& calls) : calls_(calls) {
      const std::lock_guard lock(calls_.mutex_);
      entry_ = calls_.began_.insert(calls_.began_.end(), system_clock().now());
    }
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;
    ~Call() {
      const std::lock_guard lock(calls_.mutex_);
      calls_.began_.erase(entry_);
    }

   private:
    DiskCalls& calls_;
    std::list<Instant>::iterator entry_;
  };

  // Returns when the oldest call began, by the system's clock.
  std::optional<Instant> oldest() const {
    const std::lock_guard lock(mutex_);
    if (began_.empty()) return std::nullopt;
    return began_.front();
  }

 private:
  mutable std::mutex mutex_;
  std::list<Instant> began_;
};

}  // namespace muir::server
