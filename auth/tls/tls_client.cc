#include "auth/tls/tls_client.h"

#include "auth/tls/protocol_choice.h"
#include "auth/tls/stores/stores.h"

namespace muir::auth {

TlsResult<std::shared_ptr<const TlsClient>> TlsClient::create(const TlsSettings& settings, bool checks_host) {
  const std::shared_ptr<TlsClient> client(new TlsClient(settings, checks_host));
  SSL_CTX* const context = client->context_.get();
  if (context == nullptr) return TlsError{"cannot create a TLS client: out of memory"};
  const auto chosen = choose_protocols(context, settings);
  if (!chosen) return chosen.error();
  ::SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  ::SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SavedSessions::install(context);
  const auto trusts = client->set_trust(settings);
  if (!trusts) return trusts.error();
  const auto has_key = client->set_key(settings);
  if (!has_key) return has_key.error();
  return std::shared_ptr<const TlsClient>(client);
}

TlsResult<> TlsClient::set_trust(const TlsSettings& settings) {
  auto store = load_trust_store(settings);
  if (!store) return store.error();
  if (*store) {
    trust_.emplace(std::move((*store)->trusted), Strength::java, Peer::server);
    trust_->install(context_.get());
  } else {
    ::SSL_CTX_set_default_verify_paths(context_.get());
    ::X509_VERIFY_PARAM_set_flags(::SSL_CTX_get0_param(context_.get()), X509_V_FLAG_PARTIAL_CHAIN);  // As in Java.
  }
  return {};
}

// Uses the first key of the key store, if there is one.
TlsResult<> TlsClient::set_key(const TlsSettings& settings) {
  const auto store = load_key_store(settings);
  if (!store) return store.error();
  if (!*store) return {};
  for (const KeyEntry& one : (*store)->keys)
    if (!one.chain.empty()) identity_.add(one);
  const KeyEntry& entry = (*store)->keys.front();
  if (entry.chain.empty()) return TlsError{"the key '" + entry.alias + "' has no certificate"};
  SSL_CTX* const context = context_.get();
  bool is_usable = ::SSL_CTX_use_cert_and_key(context, entry.chain.front().get(), entry.key.get(), nullptr, 1) == 1;
  for (std::size_t i = 1; i < entry.chain.size() && is_usable; ++i)
    is_usable = ::SSL_CTX_add1_chain_cert(context, entry.chain[i].get()) == 1;
  if (!is_usable) return TlsError{"the key '" + entry.alias + "' cannot be used: " + openssl_reason()};
  return {};
}

SslPtr TlsClient::new_connection(const std::string& host, std::uint16_t port) const {
  SslPtr connection(::SSL_new(context_.get()));
  if (!connection) return nullptr;
  X509_VERIFY_PARAM* const expected = ::SSL_get0_param(connection.get());
  const bool is_ip = ::X509_VERIFY_PARAM_set1_ip_asc(expected, host.c_str()) == 1;
  if (is_ip && !checks_host_) ::X509_VERIFY_PARAM_set1_ip(expected, nullptr, 0);
  const bool is_name = !is_ip && !host.empty();
  if (is_name) ::SSL_set_tlsext_host_name(connection.get(), host.c_str());
  if (is_name && checks_host_) ::SSL_set1_host(connection.get(), host.c_str());
  if (port != 0) sessions_.offer(connection.get(), host, port);
  ::SSL_set_connect_state(connection.get());
  return connection;
}

}  // namespace muir::auth
