#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/config/listeners/listener_keys.h"
#include "server/config/listeners/sasl_listener.h"

namespace muir::server {

// Reads whose tokens a listener with OAUTHBEARER accepts.  `keys` are those of the operator's file: no client names the
// URL that keys are fetched from (CVE-2025-27817).  Fails without a URL.
ConfigResult<SaslListenerConfig::OAuth> read_oauth(const ListenerKeys& keys, std::string_view mechanism,
                                                   std::vector<std::string>& warnings);

// Returns the CAs of a token issuer that the ssl.truststore.* options of a login module name, as PEM.  Blocks.
ConfigResult<std::string> read_issuer_authorities(const ConfigMap& options);

// Rejects, as Kafka 4.4 does, a listener that names OAuthBearerValidatorCallbackHandler and has neither an expected
// audience and issuer nor the keys that allow any.
ConfigResult<> check_token_claims(const ListenerKeys& keys);

}  // namespace muir::server
