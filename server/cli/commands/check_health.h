#pragma once

#include "server/process/start/configuration_file.h"

namespace muir::server {

// `muir health [FILE] [--env-config IMAGE]`: checks whether the broker with this configuration responds on this
// machine.  Requests the API versions from the first listener without TLS.  If all have TLS, any response to a
// handshake counts.  Needs no login and no certificate.  Returns the exit code: 0, or 1 with one line on stderr.
int check_health(const ConfigurationSource& source);

}  // namespace muir::server
