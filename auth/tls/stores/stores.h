#pragma once

#include "auth/tls/base/tls_settings.h"
#include "auth/tls/stores/store_contents.h"

namespace muir::auth {

// The key store that the settings name, with at least one key; none if they name none.  Reads files and derives keys:
// it blocks.  Which settings go together is Kafka's (DefaultSslEngineFactory).
TlsResult<std::optional<StoreContents>> load_key_store(const TlsSettings& settings);

// The same of the trust store.  One without a trusted certificate is refused unless it may be empty.
TlsResult<std::optional<StoreContents>> load_trust_store(const TlsSettings& settings, bool may_be_empty = false);

}  // namespace muir::auth
