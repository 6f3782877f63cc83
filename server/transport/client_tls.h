#pragma once

#include "server/config/files/config_error.h"
#include "server/transport/node_security.h"

namespace muir::server {

// Returns the settings that the `ssl.*` keys of a Kafka client describe, without a login.
NodeSecuritySettings read_client_tls(const ConfigMap& keys, bool has_tls);

}  // namespace muir::server
