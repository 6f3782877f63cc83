#pragma once

#include <span>

#include "server/config/keys/config_key.h"

namespace muir::server {

// Returns the keys with which a Kafka client gets its OAuth tokens, besides sasl.jaas.config.
std::span<const ConfigKey> token_login_keys();

// Returns one of these, or the further key that the clients of MSK set.  Null if there is no such key.
const ConfigKey* find_login_key(std::string_view name);

}  // namespace muir::server
