#include "auth/tls/tls_context.h"

#include <algorithm>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/sha.h>

#include "auth/tls/base/distinguished_name.h"
#include "auth/tls/cipher_suites.h"
#include "auth/tls/client_hello.h"
#include "auth/tls/protocol_choice.h"
#include "auth/tls/send_key.h"
#include "auth/tls/stores/stores.h"

namespace muir::auth {
namespace {

constexpr std::size_t kHandshakeMessageBytesMax = 32 * 1024;  // As Java's; bounds the certificates of a client.
constexpr int kVerifiedChainMax = 10;                         // As Java's.
constexpr int kStrictLevel = 2;  // OpenSSL's: 112 bits of security, and no SHA-1 in signatures.

Strength strength_of(const TlsSettings& settings) {
  return settings.allow_legacy_algorithms ? Strength::java : Strength::strict;
}

// The group for suites with DHE.  OpenSSL's own choice would be 1024 bits for a certificate with such a key.
KeyPtr make_dh_group() {
  const std::unique_ptr<EVP_PKEY_CTX, FreeWith<EVP_PKEY_CTX_free>> context(
      ::EVP_PKEY_CTX_new_from_name(nullptr, "DH", nullptr));
  EVP_PKEY* group = nullptr;
  if (!context || ::EVP_PKEY_paramgen_init(context.get()) != 1 ||
      ::EVP_PKEY_CTX_set_dh_nid(context.get(), NID_ffdhe2048) != 1 || ::EVP_PKEY_paramgen(context.get(), &group) != 1)
    return nullptr;
  return KeyPtr(group);
}

}  // namespace

int verify_mode(TlsSettings::ClientAuth auth) {
  switch (auth) {
    case TlsSettings::ClientAuth::none:
      return SSL_VERIFY_NONE;
    case TlsSettings::ClientAuth::requested:
      return SSL_VERIFY_PEER;
    case TlsSettings::ClientAuth::required:
      return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  }
  return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
}

TlsContext::TlsContext(TlsSettings settings, PrincipalMapper mapper, const Clock& clock)
    : settings_(std::move(settings)),
      mapper_(std::move(mapper)),
      ticket_keys_(clock),
      context_(::SSL_CTX_new(::TLS_server_method())) {}

TlsResult<std::shared_ptr<const TlsContext>> TlsContext::create(const TlsSettings& settings, std::string_view listener,
                                                                const Clock& clock) {
  auto mapper = PrincipalMapper::parse(settings.principal_mapping_rules);
  if (!mapper) return mapper.error();
  const std::shared_ptr<TlsContext> context(new TlsContext(settings, std::move(*mapper), clock));
  if (!context->context_) return TlsError{fmt::format("TLS cannot be used: {}", openssl_reason())};
  for (const auto step : {&TlsContext::set_protocols, &TlsContext::set_key, &TlsContext::set_trust}) {
    const auto done = (context.get()->*step)();
    if (!done) return done.error();
  }
  context->set_sessions(listener);
  return std::shared_ptr<const TlsContext>(context);
}

// What Java 17 allows goes below OpenSSL's levels of security, so its checks are off then, and what is too weak for
// Java too is kept out by name here, and in certificates by PeerTrust.
void TlsContext::set_strength() {
  SSL_CTX* const context = context_.get();
  const int level = std::max(::SSL_CTX_get_security_level(context), kStrictLevel);
  ::SSL_CTX_set_security_level(context, settings_.allow_legacy_algorithms ? 0 : level);
  ::X509_VERIFY_PARAM_set_auth_level(::SSL_CTX_get0_param(context), settings_.allow_legacy_algorithms ? 1 : level);
  // Suites with DHE cost twenty times the processor time of those with ECDHE, so they come behind them.
  // AES-128-GCM comes first: it has ten rounds where AES-256 has fourteen.
  const std::string suites = "ECDHE+AESGCM+AES128:ALL:!COMPLEMENTOFDEFAULT:!eNULL";  // OpenSSL's default, reordered.
  // In TLS 1.2, OpenSSL does not apply the list of groups to DHE.
  const auto is_for_dhe = [](const std::string& group) { return group.starts_with("ffdhe"); };
  const bool has_dhe_group = settings_.named_groups.empty() || std::ranges::any_of(settings_.named_groups, is_for_dhe);
  const bool allows_dhe = settings_.allow_legacy_algorithms && has_dhe_group;
  ::SSL_CTX_set_cipher_list(context, (suites + (allows_dhe ? ":+kDHE:+kRSA" : ":!kDHE")).c_str());
  prefer_aes_128_in_tls13(context);
  KeyPtr group = make_dh_group();
  if (group && ::SSL_CTX_set0_tmp_dh_pkey(context, group.get()) == 1) static_cast<void>(group.release());
  ::ERR_clear_error();
}

TlsResult<> TlsContext::set_protocols() {
  SSL_CTX* const context = context_.get();
  set_strength();
  const auto chosen = choose_protocols(context, settings_);
  if (!chosen) return chosen.error();
  ::SSL_CTX_set_options(context, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                     SSL_OP_PRIORITIZE_CHACHA | SSL_OP_NO_QUERY_MTU);
  ::SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                                  SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_AUTO_RETRY | SSL_MODE_NO_AUTO_CHAIN);
  ::SSL_CTX_set_max_cert_list(context, kHandshakeMessageBytesMax);
  if (settings_.exports_send_keys) SendSecret::install(context);
  return {};
}

TlsResult<> TlsContext::set_key() {
  auto store = load_key_store(settings_);
  if (!store) return store.error();
  if (!*store)
    return TlsError{
        "there is no key store: set ssl.keystore.location, or ssl.keystore.key and ssl.keystore.certificate.chain"};
  return use_keys(std::move(**store));
}

// One key of a kind (RSA, ECDSA) is what a server can choose from; the first of each is taken.
TlsResult<> TlsContext::use_keys(StoreContents store) {
  std::vector<KeyEntry> used;
  for (KeyEntry& entry : store.keys) {
    if (entry.chain.empty()) return TlsError{fmt::format("the key '{}' has no certificate", entry.alias)};
    identity_.add(entry);
    const auto kind = [](const KeyEntry& one) { return ::EVP_PKEY_get_base_id(one.key.get()); };
    if (std::ranges::find(used, kind(entry), kind) != used.end()) continue;
    if (!is_strong_enough(entry.key.get(), Strength::java))
      return TlsError{fmt::format("the key '{}' is too short: at least 1024 bits are needed", entry.alias)};
    if (!use_key(context_.get(), entry))
      return TlsError{
          fmt::format("the key '{}' or its certificate cannot be used: {}{}", entry.alias, openssl_reason(),
                      settings_.allow_legacy_algorithms ? "" : " (muir.ssl.allow.legacy.algorithms is false)")};
    used.push_back(std::move(entry));
  }
  if (used.size() < 2) return {};
  key_choice_.emplace(std::move(used));
  key_choice_->install(context_.get());
  return {};
}

// With an empty trust store only clients without a certificate get in: it is refused where they need one.
TlsResult<> TlsContext::set_trust() {
  auto store = load_trust_store(settings_, settings_.client_auth != TlsSettings::ClientAuth::required);
  if (!store) return store.error();
  SSL_CTX* const context = context_.get();
  ::SSL_CTX_set_verify(context, verify_mode(settings_.client_auth), nullptr);
  ::SSL_CTX_set_verify_depth(context, kVerifiedChainMax);
  if (!*store) {
    PeerTrust::install_system_authorities(context);
    return {};
  }
  if (settings_.client_auth != TlsSettings::ClientAuth::none)
    for (const CertificatePtr& certificate : (*store)->trusted) ::SSL_CTX_add_client_CA(context, certificate.get());
  trust_.emplace(std::move((*store)->trusted), strength_of(settings_));
  trust_->install(context);
  ::ERR_clear_error();
  return {};
}

// Sessions live in tickets that the clients keep: nothing is stored here.  They are bound to the server name that the
// client has asked for, or else to the listener's name, and to this very context by its keys.
void TlsContext::set_sessions(std::string_view listener) {
  unsigned char id[SHA256_DIGEST_LENGTH];
  ::SHA256(reinterpret_cast<const unsigned char*>(listener.data()), listener.size(), id);
  ::SSL_CTX_set_session_id_context(context_.get(), id, sizeof id);
  handle_client_hellos(context_.get());
  ::SSL_CTX_set_session_cache_mode(context_.get(), SSL_SESS_CACHE_OFF);
  ::SSL_CTX_set_timeout(context_.get(), std::chrono::seconds(TicketKeys::kPeriod).count());
  ::SSL_CTX_set_num_tickets(context_.get(), 1);
  ticket_keys_.install(context_.get());
}

std::optional<Principal> TlsContext::principal_of(const SSL* connection, const PrincipalMapper* rules) const {
  const X509* const certificate = ::SSL_get0_peer_certificate(connection);
  if (certificate == nullptr) return Principal{};
  auto user = (rules != nullptr ? *rules : mapper_).user_of(distinguished_name(::X509_get_subject_name(certificate)));
  if (!user) return std::nullopt;
  return Principal{"User", std::move(*user)};
}

TlsResult<> TlsContext::check_successor_of(const TlsContext& before) const {
  return identity_.check_successor_of(before.identity_, before.settings_, settings_);
}

}  // namespace muir::auth
