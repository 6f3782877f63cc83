#pragma once

#include <functional>

#include "server/client/plugins/plugin_client.h"
#include "server/config/static_quota_config.h"

namespace muir::server {

// The guard of Strimzi's quota callback.  Asks all brokers for their free space at an interval, and passes each new
// factor for the produce rate to `apply`.  Runs on the thread of `client`, until that is stopped.
void guard_disks(const DiskGuardConfig& config, PluginClient& client, const std::function<void(double)>& apply);

}  // namespace muir::server
