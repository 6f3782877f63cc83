#include "auth/tls/saved_sessions.h"

namespace muir::auth {

void SavedSessions::install(SSL_CTX* context) {
  ::SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL_STORE);
  ::SSL_CTX_sess_set_new_cb(context, save);
}

// Each connection has a copy, because OpenSSL marks a session as used up, and changes it when the connection breaks.
void SavedSessions::offer(SSL* connection, const std::string& host, std::uint16_t port) {
  const std::scoped_lock lock(mutex_);
  const std::pair address(host, port);
  if (servers_.size() >= kServersMax && !servers_.contains(address)) return;
  Server& server = servers_[address];
  SSL_set_app_data(connection, &server);
  const std::scoped_lock server_lock(server.mutex);
  // Each resumption renews the session, which must not outlive the server's certificate.
  const X509* const certificate = server.session ? ::SSL_SESSION_get0_peer(server.session.get()) : nullptr;
  if (certificate == nullptr || ::X509_cmp_current_time(::X509_get0_notAfter(certificate)) <= 0) return;
  const SessionPtr copy(::SSL_SESSION_dup(server.session.get()));
  if (copy) ::SSL_set_session(connection, copy.get());
}

void SavedSessions::forget(SSL* connection) { save(connection, nullptr); }

// Returns 0, which leaves `session` to OpenSSL.
int SavedSessions::save(SSL* connection, SSL_SESSION* session) {
  auto* const server = static_cast<Server*>(SSL_get_app_data(connection));
  if (server == nullptr) return 0;
  const std::scoped_lock lock(server->mutex);
  server->session.reset(session != nullptr ? ::SSL_SESSION_dup(session) : nullptr);
  return 0;
}

}  // namespace muir::auth
