#pragma once

#include <array>
#include <memory>
#include <string>

#include "auth/tls/tls_client.h"
#include "auth/tls/tls_context.h"
#include "server/transport/transport.h"
#include "wire/base/bytes.h"

namespace muir::server {

// Buffers that the TLS connections of one shard share, because each needs them only while it reads or writes.
struct TlsWorkbench {
  static constexpr std::size_t kBytes = 64 * 1024;

  OwnedBytes received;  // From the socket, encrypted.
  OwnedBytes plain;     // Pieces and file ranges, before they are encrypted together.
  OwnedBytes sealed;    // Encrypted, on its way to the socket.
};

// Returns a TLS transport for a connected socket.  Takes ownership of the socket, makes it non-blocking and uses it on
// the calling shard.
std::unique_ptr<Transport> tls_transport(Shard& shard, int connected_fd,
                                         std::shared_ptr<const auth::TlsContext> context, TlsWorkbench& bench);

// Returns the client's side of a TLS connection to `server` over `socket`, which may still be connecting.
std::unique_ptr<Transport> tls_client_transport(std::unique_ptr<Transport> socket,
                                                std::shared_ptr<const auth::TlsClient> client,
                                                const PeerAddress& server, TlsWorkbench& bench);

}  // namespace muir::server
