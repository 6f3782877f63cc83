#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "server/client/connection/client_error.h"
#include "server/client/connection/dialer.h"

namespace muir::server {

// Opens `count` connections to one broker, requests its API versions on each, prints `idle COUNT` and holds them.
// Fails if one is closed within `duration`.  Measure their cost on the broker's side, before and after.
ClientResult<> hold_idle_connections(const std::string& address, const Dialer& dialer, std::int32_t count,
                                     std::chrono::milliseconds duration);

}  // namespace muir::server
