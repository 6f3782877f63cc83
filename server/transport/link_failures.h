#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <string>

#include "server/runtime/log_rate_limiter.h"
#include "server/transport/node_address.h"

namespace muir::server {

// Remembers why other nodes cannot be used, and decides which of these failures are logged.  Requests are repeated
// many times a second, and the operator needs each reason once in a while.
// Used on any thread.
class LinkFailures {
 public:
  static constexpr std::chrono::seconds kRepeatInterval{30};

  // Returns whether to log the failure: its reason is new for this node, or was last logged kRepeatInterval ago.
  bool note_failure(const NodeAddress& address, const std::string& reason, Instant now);

  void note_success(const NodeAddress& address);

  // Returns the reasons of all nodes whose last request has failed; empty if there is none.
  std::string reasons() const;

 private:
  struct Failure {
    std::string reason;
    Instant next_line{};
  };

  mutable std::mutex mutex_;
  std::map<std::string, Failure> by_address_;  // Bound: the addresses that controllers have had.
  LogRateLimiter limiter_;
};

}  // namespace muir::server
