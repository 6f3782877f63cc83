#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "server/proxy/gate_state.h"
#include "wire/base/clock.h"

namespace muir::server {

struct ListenerLinkStatus {
  std::string link;
  GateState gate;
  bool is_undecided = false;  // The proxy does not know which cluster is in use.
  Instant heard_at;
  std::chrono::milliseconds last_hold{};
};

// The state of each listener that follows a link, for health checks and metrics.  Used from every thread.
class ListenerLinkStatuses {
 public:
  void set(const std::string& listener, std::optional<ListenerLinkStatus> status) {
    const std::scoped_lock lock(mutex_);
    statuses_.erase(listener);
    if (status) statuses_.emplace(listener, std::move(*status));
  }

  std::map<std::string, ListenerLinkStatus> all() const {
    const std::scoped_lock lock(mutex_);
    return statuses_;
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, ListenerLinkStatus> statuses_;
};

}  // namespace muir::server
