#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/keys/client_keys.h"
#include "server/config/listeners/sasl_oauth.h"
#include "server/runtime/http/http_text.h"
#include "server/transport/tokens/login_handlers.h"

namespace muir::server {
namespace {

constexpr std::string_view kUrlKey = "sasl.oauthbearer.token.endpoint.url";
constexpr std::chrono::milliseconds kDefaultTimeout{10'000};  // Kafka has none.

ConfigResult<> check_retriever(const KeyValues& values) {
  for (const char* key : {"sasl.oauthbearer.assertion.file", "sasl.oauthbearer.assertion.private.key.file"})
    if (!values.optional_text(key).value_or("").empty())
      return invalid_config(fmt::format("{} is not supported: use a client secret or a token file", key));
  const std::string retriever = values.optional_text("sasl.oauthbearer.jwt.retriever.class").value_or("");
  if (retriever.empty()) return {};
  for (const char* kind : {"Default", "ClientCredentials", "File"})
    if (retriever == fmt::format("org.apache.kafka.common.security.oauthbearer.{}JwtRetriever", kind)) return {};
  return invalid_config(fmt::format(
      "sasl.oauthbearer.jwt.retriever.class={} is not supported: use a client secret or a token file", retriever));
}

ConfigResult<> read_client_credentials(const KeyValues& values, const ClientKeys& options, TokenEndpoint& endpoint) {
  const auto setting = [&](std::string_view key, const std::string& option) {
    return std::string(trim(values.optional_text(key).value_or(options.text(option, ""))));
  };
  const std::string id = setting("sasl.oauthbearer.client.credentials.client.id", "clientId");
  const std::string secret = setting("sasl.oauthbearer.client.credentials.client.secret", "clientSecret");
  const std::string scope = setting("sasl.oauthbearer.scope", "scope");
  if (id.empty() || secret.empty())
    return invalid_config(fmt::format("sasl.oauthbearer.client.credentials.client.{} is missing: the issuer needs it",
                                      id.empty() ? "id" : "secret"));
  endpoint.headers += values.boolean("sasl.oauthbearer.header.urlencode")
                          ? basic_authorization(form_escaped(id), form_escaped(secret))
                          : basic_authorization(id, secret);
  FormFields form{{"grant_type", "client_credentials"}};
  if (!scope.empty()) form.emplace_back("scope", scope);
  endpoint.form = form_encoded(form);
  return {};
}

// The ssl.* options of the login module are for the issuer.  The keys with the same names are for brokers.
ConfigResult<> read_issuer_trust(const ClientKeys& options, TokenEndpoint& endpoint) {
  for (const char* name : {"ssl.keystore.location", "ssl.keystore.key", "ssl.engine.factory.class", "ssl.cipher.suites",
                           "ssl.enabled.protocols", "ssl.provider"})
    if (options.optional(name))
      return invalid_config(fmt::format("{} in sasl.jaas.config is not supported for a token issuer", name));
  auto trusted = read_issuer_authorities(options.map);
  if (!trusted) return trusted.error();
  endpoint.trusted_pem = std::move(*trusted);
  return {};
}

}  // namespace

ConfigResult<TokenSettings> read_kafka_login_handler(const KeyValues& values, const ConfigMap& options) {
  if (const auto checked = check_retriever(values); !checked) return checked.error();
  const std::string url = values.optional_text(kUrlKey).value_or("");
  const std::string scheme = to_lower(url.substr(0, url.find(':') + 1));
  TokenSettings settings;
  if (scheme == "file:") {
    settings.file = url.substr(scheme.size());
    if (settings.file.starts_with("///")) settings.file.erase(0, 2);
    if (!settings.file.empty()) return settings;
  }
  if (scheme != "https:" && scheme != "http:")
    return invalid_config(
        fmt::format("{} must be an https:, http: or file: URL: Muir makes no unsigned tokens", kUrlKey));
  const auto timeout = [&values](std::string_view key) {
    return values.number(key) > 0 ? values.milliseconds(key) : kDefaultTimeout;
  };
  settings.endpoint = {.url = url,
                       .headers = kAcceptJson,
                       .connect_timeout = timeout("sasl.login.connect.timeout.ms"),
                       .read_timeout = timeout("sasl.login.read.timeout.ms")};
  auto read = read_client_credentials(values, ClientKeys{options}, settings.endpoint);
  if (read && scheme == "https:") read = read_issuer_trust(ClientKeys{options}, settings.endpoint);
  if (!read) return read.error();
  return settings;
}

}  // namespace muir::server
