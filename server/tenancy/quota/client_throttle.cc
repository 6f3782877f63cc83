#include "server/tenancy/quota/client_throttle.h"

#include <utility>

#include "server/tenancy/quota/tenant_scheduler.h"

namespace muir::server {

// A tenant also pays for the work after the last request of a connection.
ClientThrottle::~ClientThrottle() {
  if (share_ != nullptr && Shard::current() != nullptr) collect_time();
}

void ClientThrottle::collect_time() {
  const std::chrono::nanoseconds time = account_->take();
  untaken_ += time;
  if (share_ != nullptr) share_->meter().count_time(time, Shard::current()->clock().now());
}

std::chrono::nanoseconds ClientThrottle::take_time() {
  collect_time();
  return std::exchange(untaken_, {}) + account_->take_jobs();
}

}  // namespace muir::server
