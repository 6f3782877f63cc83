#pragma once

#include "server/config/broker_config.h"
#include "server/proxy/proxy_keys.h"

namespace muir::server {

// Reads the keys that a proxy shares with a broker: listeners, TLS, SASL, the authorizer and limits.  The fields about
// roles, logs and the quorum have no meaning in the result.  A SASL listener that passes credentials through has no
// entry in `sasl_of_listener`.
ConfigResult<BrokerConfig> read_listener_config(const ProxyKeys& keys);

}  // namespace muir::server
