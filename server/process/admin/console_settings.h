#pragma once

#include <vector>

#include "server/admin/console/console.h"
#include "server/admin/http/admin_settings.h"
#include "server/config/broker_config.h"

namespace muir::server {

// Reads the keys muir.admin.console.*, and the client file that they name.  Without such a file the console connects
// to one of `listeners`, the advertised listeners of a broker.  Blocks.
ConfigResult<ConsoleSettings> read_console_settings(const BrokerConfig& config, const AdminSettings& admin,
                                                    const std::string& cluster_id,
                                                    const std::vector<Endpoint>& listeners);

}  // namespace muir::server
