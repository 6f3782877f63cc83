#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "server/client/connection/cluster_connection.h"

namespace muir::server::operations {

struct SettleOptions {
  std::chrono::seconds wait_max{600};
  bool elects_leaders = false;                        // Also gives each partition to its preferred leader.
  std::function<void(std::string_view)> on_obstacle;  // Called when the reason for waiting changes.  May be empty.
  std::vector<std::string> ignored_troubles = {};     // Their kinds; "unknown" for those that cannot be read.
};

// Blocks until one node may stop: every replica is in sync, no trouble blocks a stop, and every voter has had the whole
// metadata log at some time since the call began.  Failed connections and elections are waited for, too, and are the
// error if they last.  Fails if topics may be hidden from the principal.
// {"is_healthy", "obstacle", "waited_ms", "warnings"}
// "obstacle" is null, or a text that says what was missing when the time ran out.
JsonResult wait_until_settled(ClusterConnection& cluster, const SettleOptions& options);

}  // namespace muir::server::operations
