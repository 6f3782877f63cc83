#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>

#include "server/broker/tenants/tenant_table.h"
#include "wire/base/clock.h"

namespace muir::server {

// Remembers when the other brokers were stopped.  Pure.  Owner: the TenantStore.
class BrokerAbsences {
 public:
  // Leaders return to a broker within leader.imbalance.check.interval.seconds, which is half of this by default.
  static constexpr std::chrono::minutes kStandInTime{10};

  // Sets `returned` and `stands_in`.  `is_one_stopping`: another broker is in its controlled shutdown.
  void complete(ServingBrokers& brokers, bool is_one_stopping, Instant now, std::chrono::milliseconds hand_over_time) {
    for (const std::int32_t id : brokers.stopped) last_stopped_[id] = now;
    std::erase_if(last_stopped_, [&](const auto& one) { return now - one.second >= hand_over_time; });
    for (const auto& [id, time] : last_stopped_)
      if (brokers.running.contains(id)) brokers.returned.insert(id);
    // A broker that is only starting has had no load to give away.
    for (const std::int32_t id : seen_running_) is_one_stopping |= !brokers.running.contains(id);
    std::erase_if(seen_running_, [&brokers](std::int32_t id) { return !brokers.stopped.contains(id); });
    seen_running_.insert(brokers.running.begin(), brokers.running.end());
    if (is_one_stopping) stands_in_until_ = now + kStandInTime;
    brokers.stands_in = !brokers.stopped.empty() || now < stands_in_until_;
  }

 private:
  std::map<std::int32_t, Instant> last_stopped_;
  std::set<std::int32_t> seen_running_;  // The registered brokers that were seen running.
  Instant stands_in_until_{};
};

}  // namespace muir::server
