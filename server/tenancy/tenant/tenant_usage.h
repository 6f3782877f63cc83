#pragma once

#include <atomic>
#include <cstdint>

namespace muir::server {

// The use that a tenant makes of this process.  It lasts through changes of the tenant's settings.  Used from every
// shard.
struct TenantUsage {
  std::atomic<std::int64_t> connections{0};  // Authenticated, and open now.

  // Totals since the start of the process:
  std::atomic<std::int64_t> requests{0};
  std::atomic<std::int64_t> produced_bytes{0};  // Sizes of Produce requests.
  std::atomic<std::int64_t> fetched_bytes{0};   // Sizes of Fetch responses.
  std::atomic<std::int64_t> cpu_microseconds{0};

  // Topics and partitions that this broker has asked the controller for, and that are not in its image yet.
  std::atomic<std::int64_t> pending_topics{0};
  std::atomic<std::int64_t> pending_partitions{0};
};

}  // namespace muir::server
