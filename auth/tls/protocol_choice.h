#pragma once

#include "auth/tls/base/openssl_handles.h"
#include "auth/tls/base/tls_error.h"
#include "auth/tls/base/tls_settings.h"

namespace muir::auth {

// Lets `context` use only the versions of ssl.enabled.protocols and, if there are any, the suites of ssl.cipher.suites
// and the groups of muir.ssl.named.groups.
// With suites of one version only, the other version is not offered, because a handshake would agree on it and then
// fail.  Fails if the settings name something unknown, or allow nothing.
TlsResult<> choose_protocols(SSL_CTX* context, const TlsSettings& settings);

}  // namespace muir::auth
