#pragma once

#include <span>

#include <openssl/x509.h>

namespace muir::auth {

// Which keys and signatures count in certificates.
enum class Strength {
  java,    // As Java 17's defaults: RSA from 1024 bits, also SHA-1, no MD5.
  strict,  // 112 bits of security: RSA from 2048 bits, no SHA-1.
};

// Checks a certification path by the rules of RFC 5280, section 6, as Java does: dates, basic constraints, key usages,
// name constraints, policies, critical extensions and the strength of keys and signatures.  `path` begins with the
// peer's own certificate, each is signed by the next (which the caller has checked), and the last by `anchor`.  Of the
// anchor only the name and the key count.  Returns X509_V_OK, or OpenSSL's code of the error (X509_V_ERR_...).
int check_path(std::span<X509* const> path, X509* anchor, Strength strength);

// Whether `certificate` may sign other certificates as a trust anchor.  Those of version 1 cannot say that they do not.
bool can_be_anchor(X509* certificate);

// Who shows a certificate in a TLS handshake.
enum class Peer { client, server };

// Whether the usages in a peer's own certificate permit what it does with it.
int check_usage(X509* certificate, Peer peer);

bool is_strong_enough(EVP_PKEY* key, Strength strength);

}  // namespace muir::auth
