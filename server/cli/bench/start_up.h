#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "server/cli/bench/workload.h"
#include "server/client/connection/client_error.h"

namespace muir::server {

// The time that a broker takes from its exec to its first acknowledged record.
struct StartUp {
  std::chrono::nanoseconds to_connection{0};       // The port accepts connections.
  std::chrono::nanoseconds to_acknowledgement{0};  // Includes creating a topic if the workload has one to create.
};

// Runs `command`, a broker at workload.bootstrap, connects as soon as possible, produces one record, and stops the
// broker with SIGTERM.  Fails if the port is already in use, or if there is no acknowledgement within a minute.
ClientResult<StartUp> measure_start_up(const std::vector<std::string>& command, const Workload& workload);

}  // namespace muir::server
