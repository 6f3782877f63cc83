#pragma once

#include <array>
#include <optional>
#include <string>

#include <openssl/ssl.h>

namespace muir::auth {

// A session is resumed only in the scope in which it was created.
using TlsSessionScope = std::array<unsigned char, 32>;

// Pauses a server's handshake after the client's first message, before a certificate is chosen or a ticket is opened.
// Owner: the TlsFilter of the connection.
struct ClientHelloPause {
  // This object outlives the handshake of `connection`.
  void install(SSL* connection);

  std::optional<std::string> server_name;  // As the client has sent it, or empty.  Set when the pause begins.
  bool has_ended = false;
  TlsSessionScope session_scope{};
};

// Makes the connections of `context` obey their ClientHelloPause, and binds their sessions to the server name.
void handle_client_hellos(SSL_CTX* context);

}  // namespace muir::auth
