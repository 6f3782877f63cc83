#pragma once

#include <string_view>

#include "server/config/files/config_error.h"
#include "server/config/keys/key_values.h"
#include "server/transport/tokens/token_settings.h"

// The classes that sasl.login.callback.handler.class may name.  Each function reads the keys and the options of the
// login module that its class reads, and leaves the extensions and the renewal unset.
namespace muir::server {

inline constexpr std::string_view kKafkaLoginHandler =
    "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler";
inline constexpr std::string_view kStrimziLoginHandler =
    "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler";
inline constexpr const char* kAcceptJson = "Accept: application/json\r\n";

// Kafka's OAuthBearerLoginCallbackHandler (KIP-768).  `values` are those of token_login_keys().
ConfigResult<TokenSettings> read_kafka_login_handler(const KeyValues& values, const ConfigMap& options);

// Strimzi's JaasClientOauthLoginCallbackHandler.
ConfigResult<TokenSettings> read_strimzi_login_handler(const ConfigMap& given);

}  // namespace muir::server
