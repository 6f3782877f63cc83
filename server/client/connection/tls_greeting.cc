#include "server/client/connection/tls_greeting.h"

#include <openssl/err.h>

#include "auth/tls/base/openssl_handles.h"
#include "server/client/connection/socket.h"

namespace muir::server {
namespace {

// Returns whether the peer sent an alert.  OpenSSL has a reason for each of them, from this number on.
bool is_alert(unsigned long error) {
  return ERR_GET_LIB(error) == ERR_LIB_SSL && ERR_GET_REASON(error) >= SSL_AD_REASON_OFFSET;
}

}  // namespace

ClientResult<> greet_over_tls(const std::string& address, std::chrono::seconds patience) {
  const auto socket = connect_to(address, patience);
  if (!socket) return socket.error();
  const auth::ContextPtr context(::SSL_CTX_new(::TLS_client_method()));
  const auth::SslPtr tls(context ? ::SSL_new(context.get()) : nullptr);
  if (!tls || ::SSL_set_fd(tls.get(), socket->get()) != 1) return client_error("cannot create a TLS client");
  ::ERR_clear_error();
  if (::SSL_connect(tls.get()) == 1 || is_alert(::ERR_peek_error())) return {};
  return client_error(address + " does not respond to a TLS handshake");
}

}  // namespace muir::server
