#include "server/transport/link_failures.h"

#include <cstdint>

namespace muir::server {

bool LinkFailures::note_failure(const NodeAddress& address, const std::string& reason, Instant now) {
  const std::lock_guard lock(mutex_);
  Failure& failure = by_address_[address.to_string()];
  if (failure.reason != reason) failure = {reason, now};
  if (now < failure.next_line || !limiter_.admits(now)) return false;
  failure.next_line = now + kRepeatInterval;
  return true;
}

void LinkFailures::note_success(const NodeAddress& address) {
  const std::lock_guard lock(mutex_);
  if (!by_address_.empty()) by_address_.erase(address.to_string());
}

std::string LinkFailures::reasons() const {
  const std::lock_guard lock(mutex_);
  std::string all;
  for (const auto& [address, failure] : by_address_) {
    if (!all.empty()) all += "; ";
    all += failure.reason;
  }
  return all;
}

}  // namespace muir::server
