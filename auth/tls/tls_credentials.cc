#include "auth/tls/tls_credentials.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/rand.h>

#include "auth/tls/stores/key_choice.h"
#include "auth/tls/stores/pem.h"
#include "auth/tls/tls_context.h"

namespace muir::auth {
namespace {

// A shard uses these keys in each handshake, and longer ones would delay its other connections.
constexpr int kCredentialKeyBitsMax = 4096;
constexpr std::string_view kUsableKeys = "use an RSA key of 2048 to 4096 bits, an EC key or an Ed25519 key";

bool has_usable_key(const CertificatePtr& certificate) {
  EVP_PKEY* const key = ::X509_get0_pubkey(certificate.get());
  return key != nullptr && ::EVP_PKEY_get_base_id(key) != EVP_PKEY_DSA && is_strong_enough(key, Strength::strict) &&
         ::EVP_PKEY_get_bits(key) <= kCredentialKeyBitsMax;
}

TlsError in_setting(std::string_view key, std::string_view why) {
  ::ERR_clear_error();
  return {fmt::format("Invalid value for {}: {}", key, why)};
}

}  // namespace

TlsResult<std::shared_ptr<const TlsCredentials>> TlsCredentials::create(const Texts& texts) {
  auto credentials = std::make_shared<TlsCredentials>();
  if (auto read = credentials->read_key_entry(texts); !read) return read.error();
  if (auto read = credentials->read_authorities(texts); !read) return read.error();
  TlsSessionScope& scope = credentials->session_scope_;
  if (::RAND_bytes(scope.data(), static_cast<int>(scope.size())) != 1) return TlsError{openssl_reason()};
  return std::shared_ptr<const TlsCredentials>(std::move(credentials));
}

TlsResult<> TlsCredentials::read_key_entry(const Texts& texts) {
  if (texts.key.empty()) return {};
  constexpr std::string_view kKeys = "ssl.keystore.key or ssl.keystore.certificate.chain";
  if (texts.key.find("ENCRYPTED PRIVATE KEY") != std::string_view::npos)
    return in_setting("ssl.keystore.key", "the key is encrypted; decrypt it with `openssl pkey`");
  auto entry = read_pem_key(texts.certificate_chain, texts.key, std::nullopt);
  if (!entry) return in_setting(kKeys, entry.error().message);
  if (::X509_check_private_key(entry->chain.front().get(), entry->key.get()) != 1)
    return in_setting(kKeys, "the key does not belong to the first certificate");
  if (!has_usable_key(entry->chain.front())) return in_setting(kKeys, kUsableKeys);
  key_ = std::move(*entry);
  return {};
}

TlsResult<> TlsCredentials::read_authorities(const Texts& texts) {
  if (texts.authorities.empty()) return {};
  constexpr std::string_view kKey = "ssl.truststore.certificates";
  auto trusted = read_pem_certificates(texts.authorities);
  if (!trusted) return in_setting(kKey, trusted.error().message);
  if (!std::ranges::all_of(*trusted, has_usable_key)) return in_setting(kKey, kUsableKeys);
  if (!texts.revocation_lists.empty()) {
    auto revocations = Revocations::read(texts.revocation_lists, *trusted);
    if (!revocations) return in_setting("ssl.crl", revocations.error().message);
    revocations_ = std::move(*revocations);
  }
  trust_.emplace(std::move(*trusted), Strength::strict);
  client_auth_ = texts.client_auth;
  if (texts.mapping_rules.empty()) return {};
  auto rules = PrincipalMapper::parse(texts.mapping_rules);
  if (!rules) return in_setting("ssl.principal.mapping.rules", rules.error().message);
  mapper_.emplace(std::move(*rules));
  return {};
}

bool TlsCredentials::install(SSL* connection, bool is_login) const {
  if (key_) {
    ::SSL_set_cert_cb(connection, nullptr, nullptr);  // It would choose among the keys of the listener.
    ::SSL_certs_clear(connection);
    if (!use_key(connection, *key_)) return false;
  }
  if (!trust_) return true;
  if (client_auth_ || is_login)
    ::SSL_set_verify(connection, verify_mode(client_auth_.value_or(TlsSettings::ClientAuth::required)), nullptr);
  return trust_->install(connection) && (!revocations_ || Revocations::install(connection, revocations_.get()));
}

}  // namespace muir::auth
