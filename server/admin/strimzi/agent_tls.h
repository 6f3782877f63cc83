#pragma once

#include <optional>
#include <string>

#include "auth/tls/base/tls_settings.h"
#include "server/config/files/config_error.h"

namespace muir::server {

// Reads the settings file of Strimzi's agent, and the Secrets that it names.  Returns none if it names no Secret: the
// operator then uses no TLS.  Fails on an unknown key, because that may protect the port.  Blocks.
ConfigResult<std::optional<auth::TlsSettings>> read_agent_tls(const std::string& file);

}  // namespace muir::server
