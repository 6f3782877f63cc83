#include "server/config/protection.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/config/authorizer_config.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/config_value.h"
#include "server/config/keys/key_table.h"
#include "server/config/listeners/sasl_strimzi.h"
#include "server/config/static_quota_config.h"

namespace muir::server {
namespace {

ConfigError unprotected(std::string_view key, std::string_view value, std::string_view remedy) {
  return {ConfigError::Kind::unprotected,
          fmt::format("{}={} is not supported by this version: {}", key, value, remedy)};
}

// The row that decides about `name`: Kafka's, a plug-in's, or the one behind a listener's or a mechanism's prefix
// (listener.name.internal.scram-sha-512.sasl.jaas.config).
const ConfigKey* protecting_row(std::string_view name) {
  const std::string_view suffix = strip_listener_prefix(name);
  const std::string_view base = suffix.empty() ? name : suffix;
  for (const auto rows : {broker_keys(), plugin_keys()})
    for (const ConfigKey& key : rows) {
      if (key.fate != Fate::protects) continue;
      const bool after_mechanism = !suffix.empty() && base.ends_with(key.name) && base.size() > key.name.size() &&
                                   base[base.size() - key.name.size() - 1] == '.';
      if (base == key.name || after_mechanism) return &key;
    }
  return nullptr;
}

// The classes that are built in, by the key that names them.
constexpr std::pair<std::string_view, std::string_view> kOurClasses[] = {
    {"principal.builder.class", kStrimziPrincipalBuilder},
    {"sasl.server.callback.handler.class", kStrimziBearerHandler},
    {"sasl.server.callback.handler.class", kStrimziPlainHandler},
    {"authorizer.class.name", kOpaAuthorizer},
    {"authorizer.class.name", kKeycloakAuthorizer},
    {"client.quota.callback.class", kStaticQuotaCallback},
    {"sasl.server.callback.handler.class",
     "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"},
    {"sasl.server.callback.handler.class",
     "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler"},
    {"sasl.login.callback.handler.class",
     "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler"},
    {"sasl.login.callback.handler.class", "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler"},
    {"sasl.oauthbearer.jwt.retriever.class",
     "org.apache.kafka.common.security.oauthbearer.ClientCredentialsJwtRetriever"},
    {"sasl.oauthbearer.jwt.retriever.class", "org.apache.kafka.common.security.oauthbearer.FileJwtRetriever"},
    {"ssl.engine.factory.class", "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory"},
    {"ssl.provider", "SunJSSE"},
    {"sasl.oauthbearer.jwt.validator.class", "org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator"},
};

bool is_safe(const ConfigKey& key, std::string_view text) {
  if (trim(text).empty()) return true;  // Nothing is asked for.
  if (key.name == "authorizer.class.name" && trim(text) == kStandardAuthorizer) return true;
  if (std::ranges::find(kOurClasses, std::pair(key.name, trim(text))) != std::ranges::end(kOurClasses)) return true;
  const auto wanted = parse_value(key, text);
  const auto safe = default_value(key);
  return wanted && safe && *wanted == *safe;
}

}  // namespace

std::vector<ProtectedKey> protected_keys() {
  std::vector<ProtectedKey> keys;
  for (const auto rows : {broker_keys(), plugin_keys()})
    for (const ConfigKey& key : rows)
      if (key.fate == Fate::protects)
        keys.push_back({std::string(key.name), std::string(key.sample), std::string(key.note)});
  keys.push_back({"listener.name.plaintext.ssl.engine.factory.class", "com.example.Engine",
                  std::string(protecting_row("ssl.engine.factory.class")->note)});
  return keys;
}

ConfigResult<> check_protection(const ConfigMap& given) {
  for (const auto& [name, value] : given) {
    const ConfigKey* key = protecting_row(name);
    if (key != nullptr && !is_safe(*key, value))
      return unprotected(name, key->sensitive() ? "[hidden]" : std::string_view(value), key->note);
  }
  return {};
}

}  // namespace muir::server
