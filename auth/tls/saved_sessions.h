#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "auth/tls/base/openssl_handles.h"

namespace muir::auth {

// The newest TLS session with each server, which the next connection to the same host and port resumes.  That saves the
// server its signature, and the client the check of the certificates.
// Owner: a TlsClient, so new certificates or trust begin with full handshakes.  Any thread may use it.
class SavedSessions {
 public:
  static constexpr std::size_t kServersMax = 4096;  // Connections to further servers are not resumed.

  // Makes the connections of `context` report their sessions.
  static void install(SSL_CTX* context);

  // Lets `connection` resume the server's session, and save its own.  This object outlives the connection.
  void offer(SSL* connection, const std::string& host, std::uint16_t port);

  // Makes the next connection to the server of `connection` use a full handshake.
  static void forget(SSL* connection);

 private:
  using SessionPtr = std::unique_ptr<SSL_SESSION, FreeWith<SSL_SESSION_free>>;

  struct Server {
    std::mutex mutex;
    SessionPtr session;
  };

  static int save(SSL* connection, SSL_SESSION* session);

  std::mutex mutex_;
  std::map<std::pair<std::string, std::uint16_t>, Server> servers_;
};

}  // namespace muir::auth
