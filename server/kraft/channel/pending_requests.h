#pragma once

#include <chrono>
#include <deque>
#include <mutex>
#include <set>

#include "wire/base/clock.h"

namespace muir::server {

// Requests to the controller whose results may not be in the metadata of the nodes yet.  Used on every shard.
class PendingRequests {
 public:
  // A response has no metadata offset to wait for, so a request counts for this long after its end.
  static constexpr std::chrono::seconds kPublicationTime{1};

  void begin(Instant now) {
    const std::lock_guard lock(mutex_);
    remove_published(now);
    starts_.insert(now);
  }

  // `start` is the argument of begin().
  void end(Instant start, Instant now) {
    const std::lock_guard lock(mutex_);
    ended_.push_back({start, now});
  }

  bool has_begun_by(Instant time, Instant now) {
    const std::lock_guard lock(mutex_);
    remove_published(now);
    return !starts_.empty() && *starts_.begin() <= time;
  }

 private:
  struct Ended {
    Instant start;
    Instant end;
  };

  void remove_published(Instant now) {
    for (; !ended_.empty() && ended_.front().end + kPublicationTime <= now; ended_.pop_front())
      starts_.erase(starts_.find(ended_.front().start));
  }

  std::mutex mutex_;
  std::multiset<Instant> starts_;
  std::deque<Ended> ended_;
};

}  // namespace muir::server
