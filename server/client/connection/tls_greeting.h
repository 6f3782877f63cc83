#pragma once

#include <chrono>
#include <string>

#include "server/client/connection/client_error.h"

namespace muir::server {

// Succeeds if a TLS server responds at `address`, host:port: it completes a handshake, or rejects it with an alert.
// Verifies no certificate and sends none.  Each read and write takes at most `patience`.
ClientResult<> greet_over_tls(const std::string& address, std::chrono::seconds patience);

}  // namespace muir::server
