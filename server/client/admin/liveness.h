#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "server/client/connection/cluster_connection.h"
#include "server/client/connection/cluster_layout.h"

namespace muir::server::operations {

// What a broker's metadata cannot tell about a cluster: without an active controller, the metadata stays as it was.
struct Liveness {
  std::optional<bool> has_active_controller;   // Nothing if the client may not describe the quorum.
  std::set<std::int32_t> missing_controllers;  // Voters that do not fetch from the active controller.
  std::set<std::int32_t> silent_brokers;       // The metadata lists them, and they do not respond.
  std::vector<OperationError> errors;          // Why something is missing or not known.
};

// Asks the active controller.  Only if none responds, it also connects to each broker of `layout`: the client may have
// no route to their addresses, and a controller fences the brokers that have stopped.
Liveness check_liveness(ClusterConnection& cluster, const ClusterLayout& layout);

}  // namespace muir::server::operations
