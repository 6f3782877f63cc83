#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string_view>
#include <unordered_map>

#include "wire/base/uuid.h"

namespace muir::server {

// A DescribeConfigs resource with this as its only key requests traffic instead of settings (ADR 128).  A broker that
// records its traffic returns an entry of this name.  For a topic its value is a JSON array of TrafficRates.  For a
// broker it is empty, and one entry follows for each TrafficPoint, with an array of the time, rates and latencies.
inline constexpr std::string_view kTrafficKey = "@traffic";

using TrafficRates = std::array<double, 3>;  // Bytes in, bytes out and messages in, per second.

// The traffic of one broker in one interval.
struct TrafficPoint {
  std::int64_t time_ms = 0;  // The end of the interval: a multiple of its length, so that the points of brokers match.
  TrafficRates rates{};
  std::array<std::uint64_t, 4> latencies_us{};  // p50 and p99 of Produce, then of Fetch.  Zero without requests.
};

// The recent traffic of this broker.  Owner: the process, as a process_singleton.  Used from every thread.
class TrafficHistory {
 public:
  static constexpr std::chrono::milliseconds kInterval{5000};
  static constexpr std::chrono::milliseconds kLength = std::chrono::hours(1);

  using Topics = std::unordered_map<Uuid, TrafficRates>;

  struct Snapshot {
    std::deque<TrafficPoint> points;  // In the order of time.
    Topics topics;                    // In the last interval, without idle topics.
  };

  // Returns null before begin().
  std::shared_ptr<const Snapshot> get() const;

  // Calls of these two do not overlap, and begin() is the first.
  void begin();
  void add(const TrafficPoint& point, Topics topics);

 private:
  void publish(Snapshot next);

  mutable std::mutex mutex_;
  std::shared_ptr<const Snapshot> snapshot_;
};

}  // namespace muir::server
