#pragma once

#include "server/config/broker_config.h"

namespace muir::server {

class RequestContext;

// Returns the settings of the configuration file, overridden by the dynamic ones for this broker in the request's
// metadata image (KIP-226).
BrokerConfig effective_config(RequestContext& ctx);

}  // namespace muir::server
