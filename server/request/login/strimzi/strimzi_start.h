#pragma once

#include "server/config/broker_config.h"

// Prepares the listeners that name one of Strimzi's OAuth handlers.  Both functions block.
namespace muir::server {

// Fails if a trust store or a token file cannot be read.  Contacts no server.
ConfigResult<> check_strimzi_files(const BrokerConfig& config);

// Checks the files, and begins to fetch keys.  If `may_fail_fast`, it waits for the first keys of each handler with
// oauth.fail.fast, and fails without them.  A stop signal ends the wait.
ConfigResult<> start_strimzi_handlers(const BrokerConfig& config, bool may_fail_fast);

}  // namespace muir::server
