#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <limits>
#include <string_view>
#include <vector>

#include "wire/base/clock.h"
#include "wire/base/ids.h"

namespace muir::server {

// Limits how fast a broker sends, or receives, the records of throttled replicas (KIP-73).  The rate is an average over
// up to eleven seconds, as with Kafka's defaults.
// Shared by all shards.  Bytes of two shards that begin a second at once may be missed.
class ReplicationQuota {
 public:
  void set_bytes_per_second(std::int64_t bytes) { bytes_per_second_ = bytes; }

  void record(std::uint64_t bytes, Instant now) {
    const std::int64_t second = second_of(now);
    Second& slot = seconds_[static_cast<std::size_t>(second) % seconds_.size()];
    if (slot.number.exchange(second) != second) slot.bytes = 0;
    slot.bytes += bytes;
  }

  bool is_exceeded(Instant now) const {
    const std::int64_t limit = bytes_per_second_;
    if (limit == std::numeric_limits<std::int64_t>::max()) return false;
    const std::int64_t second = second_of(now);
    std::int64_t oldest = second;
    double bytes = 0;
    for (const Second& slot : seconds_) {
      if (slot.number <= second - static_cast<std::int64_t>(seconds_.size())) continue;
      bytes += static_cast<double>(slot.bytes.load());
      oldest = std::min(oldest, slot.number.load());
    }
    const std::chrono::duration<double> elapsed = now - Instant{std::chrono::seconds{oldest}};
    return bytes / std::max(elapsed.count(), 1.0) > static_cast<double>(limit);
  }

 private:
  struct Second {
    std::atomic<std::int64_t> number{-1'000'000};  // Which second it is; at first one long ago.
    std::atomic<std::uint64_t> bytes{0};
  };

  static std::int64_t second_of(Instant now) {
    return std::chrono::duration_cast<std::chrono::seconds>(now.time_since_epoch()).count();
  }

  std::atomic<std::int64_t> bytes_per_second_{std::numeric_limits<std::int64_t>::max()};
  std::array<Second, 11> seconds_;
};

// The limits of one broker.
struct ReplicationQuotas {
  ReplicationQuota leader;    // leader.replication.throttled.rate
  ReplicationQuota follower;  // follower.replication.throttled.rate
};

// In which roles a replica is throttled.
struct ThrottledRoles {
  bool as_leader = false;    // leader.replication.throttled.replicas
  bool as_follower = false;  // follower.replication.throttled.replicas
};

// Returns whether such a list, which has entries `partition:broker` or is `*`, names a replica.
bool names_replica(const std::vector<std::string>& list, PartitionId partition, NodeId broker);

}  // namespace muir::server
