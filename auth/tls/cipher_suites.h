#pragma once

#include <string>
#include <vector>

#include <openssl/ssl.h>

#include "auth/tls/base/tls_error.h"

namespace muir::auth {

// ssl.cipher.suites in OpenSSL's words, which knows the suites of TLS 1.3 and the others by two lists.
struct CipherSuites {
  std::string tls13;  // Colon separated; empty: none.
  std::string tls12;
};

// Names are Java's, which are IANA's; of the old `SSL_...` spellings too.  Fails on a name that neither knows.
TlsResult<CipherSuites> parse_cipher_suites(const std::vector<std::string>& names);

// Moves TLS_AES_128_GCM_SHA256 to the front of the suites that `context` allows.  Adds no suite that the system's
// settings of OpenSSL have removed.
void prefer_aes_128_in_tls13(SSL_CTX* context);

}  // namespace muir::auth
