#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "server/tenancy/quota/quota_type.h"

namespace muir::server {

// A rate per second over the last `samples` windows: Kafka's Rate, exact to the millisecond.  A window begins with the
// first value recorded after the previous window was full, so idle time uses up no window.
// Pure: the caller passes the time, in milliseconds of any monotonic clock.
class SampledRate {
 public:
  explicit SampledRate(QuotaWindows windows) : windows_(windows) {}

  // Records `value`.  A negative value removes an earlier one that did not take effect.
  void record(double value, std::int64_t now_ms);

  // Returns the rate per second.  Removes values that are older than all windows first.
  double measure(std::int64_t now_ms);

  // Returns the time that measure() divides by: the time since the oldest window began, but at least all windows but
  // one, so that an initial burst does not look like a high rate.
  std::int64_t span_ms(std::int64_t now_ms);

 private:
  struct Sample {
    std::int64_t start_ms = 0;
    std::int64_t last_event_ms = 0;
    double value = 0;
  };

  Sample& current(std::int64_t now_ms);
  void forget_old(std::int64_t now_ms);

  QuotaWindows windows_;
  std::vector<Sample> samples_;  // One sample more than windows: the oldest one may overlap the measured time.
  std::size_t current_ = 0;
};

// Returns how many milliseconds without new values `rate` needs to fall to `bound`; 0 if it is not above `bound`.
std::int64_t throttle_time_ms(SampledRate& rate, double bound, std::int64_t now_ms);

}  // namespace muir::server
