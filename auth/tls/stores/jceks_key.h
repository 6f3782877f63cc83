#pragma once

#include <openssl/x509.h>

#include "wire/base/bytes.h"

namespace muir::auth {

inline constexpr std::string_view kJceksProtectorOid = "1.3.6.1.4.1.42.2.19.1";

// Undoes the key protector of JCEKS: triple DES with a key that MD5 derives from password and salt
// (auth/tls/stores/jks.md).  Empty if the password is wrong, or `algorithm` has no usable parameters.
OwnedBytes unprotect_jceks_key(const X509_ALGOR& algorithm, ByteView encrypted, std::string_view password);

}  // namespace muir::auth
