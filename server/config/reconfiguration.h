#pragma once

#include "server/config/broker_config.h"

namespace muir::server {

// Whether a running broker with `current` settings could go over to `next`: what Kafka's running parts check beyond the
// values themselves (pools grow and shrink by a factor of two at most), in its order and words.  The kind is
// invalid_request.
ConfigResult<> check_reconfiguration(const BrokerConfig& current, const BrokerConfig& next);

// Returns whether a listener of `file` stays as it is there, whatever the dynamic settings say: the node has registered
// its address, or it is for tenants or the PROXY protocol.
bool is_fixed_listener(const BrokerConfig& file, const std::string& name);

// Fails if a listener that dynamic settings add would lack protection that they ask for.  The kind is invalid_request.
ConfigResult<> check_added_listener(const BrokerConfig& config, const Endpoint& listener);

// Returns a copy of `config` without the other listeners, for checks that look at all of them.
BrokerConfig with_only_listener(BrokerConfig config, const Endpoint& listener);

// In Kafka's words why new key or trust stores are refused; `exception` is the class that says so there.
ConfigError refuse_stores(std::string_view exception, const ConfigError& why);

}  // namespace muir::server
