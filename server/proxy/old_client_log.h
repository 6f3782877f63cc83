#pragma once

#include <chrono>
#include <cstddef>
#include <unordered_set>

#include "server/proxy/switch_gate.h"
#include "server/request/request_context.h"
#include "server/runtime/log_rate_limiter.h"

namespace muir::server {

// Logs the clients that use a version which Kafka 4.0 has removed.  Each client and API has one line in kInterval, so
// that a busy client does not hide the others.  Owner: one shard.
class OldClientLog {
 public:
  static constexpr std::chrono::hours kInterval{1};
  static constexpr std::size_t kClientIdBytesMax = 200;

  // Call it for each such request.  `findings` are those of its listener.
  void report(RequestContext& ctx, GateFindings& findings);

 private:
  LogRateLimiter limiter_;
  std::unordered_set<std::size_t> logged_;  // A hash for each line, so the limiter bounds their number.
  Instant expires_{};
};

}  // namespace muir::server
