#pragma once

#include <memory>

#include "auth/tls/tls_client.h"
#include "auth/tls/tls_context.h"

namespace muir::auth {

// Runs a handshake in memory, to find out whether `client` and `server` accept each other's certificates.  No host name
// is compared.  The error says which side failed, and why.
TlsResult<> try_handshake(std::shared_ptr<const TlsClient> client, std::shared_ptr<const TlsContext> server);

}  // namespace muir::auth
