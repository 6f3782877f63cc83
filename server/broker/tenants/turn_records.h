#pragma once

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "wire/base/clock.h"

namespace muir::server {

// The records by which brokers take turns to change tenants.  A broker appends one, waits until those before it are
// removed, decides, and removes its own with the change.  Pure.  Owner: the TenantStore.
class TurnRecords {
 public:
  static constexpr std::string_view kKeyPrefix = "/turn/";  // The node id follows.
  // After this time at the front, the turn of a broker that has failed is skipped.
  static constexpr std::chrono::seconds kTurnMax{6};

  void apply(std::string_view key, bool is_set, Instant now) {
    skip_expired(now);
    if (keys_.empty() || keys_.front() == key) front_since_ = now;
    std::erase(keys_, key);
    if (is_set) keys_.emplace_back(key);
  }

  bool is_turn_of(std::string_view key, Instant now) {
    skip_expired(now);
    return !keys_.empty() && keys_.front() == key;
  }

 private:
  void skip_expired(Instant now) {
    for (; !keys_.empty() && front_since_ + kTurnMax <= now; front_since_ += kTurnMax) keys_.erase(keys_.begin());
  }

  std::vector<std::string> keys_;  // In the order of the topic.
  Instant front_since_{};
};

}  // namespace muir::server
