#include "auth/tls/client_hello.h"

#include <span>
#include <vector>

#include <openssl/sha.h>

namespace muir::auth {
namespace {

// The extension has two lengths and a type, and then one name (RFC 6066).  OpenSSL rejects any other form later.
std::string name_in_extension(std::span<const unsigned char> extension) {
  constexpr std::size_t kHeadBytes = 5;
  if (extension.size() <= kHeadBytes || extension.size() > kHeadBytes + TLSEXT_MAXLEN_host_name) return {};
  return {extension.begin() + kHeadBytes, extension.end()};
}

// A ticket of another server name or scope belongs to another session context, and the client gets a full handshake.
// Without this, TLS 1.2 would resume with the name of the ticket, and TLS 1.3 with the certificate that the client has
// shown for another name.
bool bind_session(SSL* connection, const TlsSessionScope& scope, std::span<const unsigned char> extension) {
  std::vector<unsigned char> bound(extension.begin(), extension.end());
  for (const unsigned char byte : scope) bound.push_back(byte);
  unsigned char id[SHA256_DIGEST_LENGTH];
  return ::SHA256(bound.data(), bound.size(), id) != nullptr &&
         ::SSL_set_session_id_context(connection, id, sizeof id) == 1;
}

// Runs before OpenSSL looks at the client's ticket, and again after a pause.
int on_client_hello(SSL* connection, int* alert, void* /*unused*/) {
  const unsigned char* data = nullptr;
  std::size_t size = 0;
  const bool has_name = ::SSL_client_hello_get0_ext(connection, TLSEXT_TYPE_server_name, &data, &size) == 1;
  auto* const pause = static_cast<ClientHelloPause*>(SSL_get_app_data(connection));
  if (pause == nullptr && !has_name) return SSL_CLIENT_HELLO_SUCCESS;
  if (pause != nullptr && !pause->has_ended) {
    pause->server_name = name_in_extension({data, size});
    return SSL_CLIENT_HELLO_RETRY;
  }
  if (bind_session(connection, pause != nullptr ? pause->session_scope : TlsSessionScope(), {data, size}))
    return SSL_CLIENT_HELLO_SUCCESS;
  *alert = SSL_AD_INTERNAL_ERROR;
  return SSL_CLIENT_HELLO_ERROR;
}

// A resumed session of TLS 1.2 has its server name only if the first handshake has accepted it.
int accept_server_name(SSL* /*connection*/, int* /*alert*/, void* /*unused*/) { return SSL_TLSEXT_ERR_OK; }

}  // namespace

void ClientHelloPause::install(SSL* connection) { SSL_set_app_data(connection, this); }

void handle_client_hellos(SSL_CTX* context) {
  ::SSL_CTX_set_client_hello_cb(context, on_client_hello, nullptr);
  ::SSL_CTX_set_tlsext_servername_callback(context, accept_server_name);
}

}  // namespace muir::auth
