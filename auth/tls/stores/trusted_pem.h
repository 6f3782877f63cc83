#pragma once

#include <string>

#include "auth/tls/base/tls_error.h"
#include "auth/tls/base/tls_settings.h"

namespace muir::auth {

// Returns the certificates of a trust store of any type as PEM text, for a client of HTTPS.  The text is empty only if
// `store` has neither a location nor certificates.  Blocks while it reads the file.
TlsResult<std::string> read_trusted_pem(const TlsSettings::Store& store);

}  // namespace muir::auth
