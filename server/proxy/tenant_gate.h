#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace muir::server {

// Says whether the requests of one tenant may reach one upstream cluster.  Its TenantKeeper writes it, and every shard
// reads it.
struct TenantGate {
  enum class State : std::uint8_t {
    unchecked,  // Requests wait.
    open,
    closed,
  };

  explicit TenantGate(std::string id) : cluster_id(std::move(id)) {}

  const std::string cluster_id;  // That of the tenant.
  std::atomic<State> state{State::unchecked};
};
using TenantGates = std::map<std::string, std::shared_ptr<TenantGate>, std::less<>>;  // By tenant.

// By listener name.  A listener that is absent has no check.
using TenantGatesOfListeners = std::map<std::string, std::shared_ptr<const TenantGates>, std::less<>>;

}  // namespace muir::server
