#include "auth/tls/stores/key_choice.h"

#include <algorithm>

#include <openssl/err.h>

namespace muir::auth {
namespace {

using IssuersPtr = std::unique_ptr<STACK_OF(X509), decltype([](STACK_OF(X509) * s) { sk_X509_free(s); })>;

// An algorithm that a client accepts signatures of.
struct Scheme {
  int signature = NID_undef;
  int digest = NID_undef;

  int key_kind() const { return signature == EVP_PKEY_RSA_PSS ? EVP_PKEY_RSA : signature; }
};

std::vector<Scheme> schemes_of(SSL* connection) {
  std::vector<Scheme> schemes;
  const int count = ::SSL_get_sigalgs(connection, -1, nullptr, nullptr, nullptr, nullptr, nullptr);
  for (int i = 0; i < count; ++i) {
    Scheme scheme;
    ::SSL_get_sigalgs(connection, i, &scheme.signature, &scheme.digest, nullptr, nullptr, nullptr);
    schemes.push_back(scheme);
  }
  return schemes;
}

// TLS 1.3 signs with RSA by PSS only, and with each curve by one digest only.
bool can_sign(const EVP_PKEY* key, const Scheme& scheme) {
  switch (::EVP_PKEY_get_base_id(key)) {
    case EVP_PKEY_RSA:
      return scheme.signature == EVP_PKEY_RSA_PSS;
    case EVP_PKEY_EC: {
      const int bits = ::EVP_PKEY_get_bits(key);
      return scheme.signature == EVP_PKEY_EC && scheme.digest == (bits > 384   ? NID_sha512
                                                                  : bits > 256 ? NID_sha384
                                                                               : NID_sha256);
    }
    default:
      return scheme.signature == ::EVP_PKEY_get_base_id(key);
  }
}

IssuersPtr issuers_of(const KeyEntry& entry) {
  IssuersPtr issuers(sk_X509_new_null());
  for (std::size_t i = 1; i < entry.chain.size(); ++i) sk_X509_push(issuers.get(), entry.chain[i].get());
  return issuers;
}

int choose_key(SSL* connection, void* choice) {
  const KeyEntry* const entry = static_cast<const KeyChoice*>(choice)->choose(connection);
  if (entry == nullptr) return 1;
  ::SSL_certs_clear(connection);
  return use_key(connection, *entry) ? 1 : 0;
}

}  // namespace

bool use_key(SSL_CTX* context, const KeyEntry& entry) {
  return ::SSL_CTX_use_cert_and_key(context, entry.chain.front().get(), entry.key.get(), issuers_of(entry).get(), 1) ==
         1;
}

bool use_key(SSL* connection, const KeyEntry& entry) {
  return ::SSL_use_cert_and_key(connection, entry.chain.front().get(), entry.key.get(), issuers_of(entry).get(), 1) ==
         1;
}

void KeyChoice::install(SSL_CTX* context) const {
  ::SSL_CTX_set_cert_cb(context, choose_key, const_cast<KeyChoice*>(this));
}

const KeyEntry* KeyChoice::choose(SSL* connection) const {
  if (::SSL_version(connection) != TLS1_3_VERSION) return nullptr;
  const std::vector<Scheme> schemes = schemes_of(connection);
  for (const Scheme& scheme : schemes)
    for (const KeyEntry& entry : keys_) {
      const auto signs = [&](const Scheme& other) { return can_sign(entry.key.get(), other); };
      if (::EVP_PKEY_get_base_id(entry.key.get()) == scheme.key_kind() && std::ranges::any_of(schemes, signs))
        return &entry;
    }
  return nullptr;
}

}  // namespace muir::auth
