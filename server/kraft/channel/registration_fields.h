#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include "server/config/keys/endpoint.h"
#include "server/errors/quorum_errc.h"
#include "server/errors/replica_errc.h"
#include "wire/base/result.h"

namespace muir::server {

inline constexpr std::chrono::milliseconds kRegistrationRetry{200};  // The pause between two attempts to register.

// Appends the endpoints that a registration tells others.  `advertised` outlives the request.
template <class Request>
void add_listeners(Request& request, const std::vector<Endpoint>& advertised) {
  for (const Endpoint& endpoint : advertised) {
    auto& listener = request.listeners.emplace_back();
    listener.name = endpoint.listener_name;
    listener.host = endpoint.host;
    listener.port = endpoint.port;
    if constexpr (requires { listener.security_protocol; })
      listener.security_protocol = static_cast<std::int16_t>(endpoint.security_protocol);
  }
}

// Returns whether a request failed only because no active controller responded.
inline bool is_controller_missing(const Error& error) {
  return error == ReplicaErrc::request_timed_out || error == QuorumErrc::not_leader;
}

}  // namespace muir::server
