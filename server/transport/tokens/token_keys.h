#pragma once

#include <span>

#include "server/config/config_key.h"

namespace muir::server {

// Returns the keys with which a Kafka client gets its OAuth tokens, besides sasl.jaas.config.
std::span<const ConfigKey> token_login_keys();

}  // namespace muir::server
