#pragma once

#include <string>
#include <vector>

#include "server/client/connection/client_error.h"
#include "server/transport/node_security.h"

namespace muir::server {

// The security settings for connections to a broker, from a file for Kafka's own tools (`--command-config`).  Ignores
// the other settings in that file.
struct ClientConfig : NodeSecuritySettings {
  std::vector<std::string> warnings;  // From reading the file, one line each.
};

// Reads the settings in `file`.  The error message contains no secret.
ClientResult<ClientConfig> read_client_config(const std::string& file);

// Does the same with keys whose values are trimmed.  An error message begins with `origin`.
ClientResult<ClientConfig> client_config_of(const ConfigMap& keys, const std::string& origin);

}  // namespace muir::server
