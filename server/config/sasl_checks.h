#pragma once

#include "server/config/broker_config.h"

// Checks of all SASL listeners that reading their settings does not make.
namespace muir::server {

// Opens the keytabs, because a wrong one would reject every client of its listener.  Blocks.
ConfigResult<> check_keytabs(const BrokerConfig& config);

// Checks that each listener with OAUTHBEARER says which tokens are for this cluster, if Kafka 4.4 demands that.
ConfigResult<> check_token_claims(const BrokerConfig& config);

}  // namespace muir::server
