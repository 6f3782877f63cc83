#pragma once

#include <string>
#include <vector>

#include "server/config/listeners/client_login.h"

namespace muir::server {

// Like read_client_login(), and for OAUTHBEARER also sets the source of the tokens.  Reads trust stores, so it blocks.
// It makes no connection.  `keys` must be the operator's: they name files and URLs.
ConfigResult<ClientLogin> load_client_login(const ConfigMap& keys, const std::vector<std::string>& sections);

}  // namespace muir::server
