#include "server/request/authorizers/authorizer_settings.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "auth/tls/stores/trusted_pem.h"
#include "server/config/authorizer_config.h"
#include "server/config/files/config_text.h"
#include "server/config/listeners/sasl_strimzi.h"
#include "server/config/listeners/strimzi_options.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

constexpr std::string_view kUnknownOption = "is not an option of this authorizer; correct or remove it";

// Takes the keys of OPA's plug-in one by one, and keeps the first problem.  They are only in the file.
class OpaKeys {
 public:
  explicit OpaKeys(const ConfigMap& keys) {
    for (const auto& [name, value] : keys)
      if (name.starts_with(kOpaPrefix)) rest_.emplace(name.substr(kOpaPrefix.size()), value);
  }

  std::optional<std::string> text(const std::string& name) {
    auto node = rest_.extract(name);
    return node.empty() ? std::nullopt : std::optional(std::move(node.mapped()));
  }

  bool flag(const std::string& name) {
    const std::string word = to_lower(text(name).value_or("false"));
    if (word != "true" && word != "false") reject(name, "must be true or false");
    return word == "true";
  }

  std::int32_t count(const std::string& name, std::int32_t value) {
    const auto digits = text(name);
    if (!digits) return value;
    const auto number = parse_non_negative<std::int32_t>(*digits);
    if (!number) reject(name, "must be from 0 to 2147483647");
    return number.value_or(value);
  }

  void reject(std::string_view name, std::string_view why) {
    if (problem_.empty()) problem_ = fmt::format("{}{} {}", kOpaPrefix, name, why);
  }

  const std::string& finish() {
    if (!rest_.empty()) reject(rest_.begin()->first, kUnknownOption);
    return problem_;
  }

 private:
  ConfigMap rest_;
  std::string problem_;
};

std::string read_opa_truststore(OpaKeys& keys) {
  const auth::TlsSettings::Store store{to_upper(keys.text("truststore.type").value_or("PKCS12")),
                                       keys.text("truststore.path"),
                                       keys.text("truststore.password").value_or("changeit"), std::nullopt};
  if (!store.location) return {};
  auto trusted = auth::read_trusted_pem(store);
  if (trusted) return std::move(*trusted);
  keys.reject("truststore.path", "cannot be used: " + trusted.error().message);
  return {};
}

ConfigResult<AuthorizerSettings> read_opa(const ConfigMap& given) {
  OpaKeys keys(given);
  OpaSettings opa;
  opa.url = trim(keys.text("url").value_or(""));
  // With allow.on.error, a URL that cannot be called would allow everything.
  if (!re2::RE2::FullMatch(
          opa.url,
          R"((?i:https?)://([\w.-]+|\[[[:xdigit:]:.]+\])(:\d{1,5})?/([\w~!$&'()*+,;=:@/?.-]|%[[:xdigit:]]{2})*)"))
    keys.reject(
        "url",
        "must be an http: or https: URL without a user or password, such as http://localhost:8181/v1/data/kafka/allow");
  opa.allows_on_error = keys.flag("allow.on.error");
  opa.cache_size_max = static_cast<std::size_t>(keys.count("cache.maximum.size", 50'000));
  opa.cache_lifetime = std::chrono::seconds(keys.count("cache.expire.after.seconds", 3600));
  opa.trusted_pem = read_opa_truststore(keys);
  // These two change no verdict.
  keys.count("cache.initial.capacity", 0);
  keys.flag("metrics.enabled");
  if (const std::string& problem = keys.finish(); !problem.empty()) return invalid_config(problem);
  return AuthorizerSettings{std::move(opa), std::nullopt};
}

std::string keycloak_key(std::string_view suffix) { return fmt::format("{}{}", kKeycloakPrefix, suffix); }

void read_keycloak_grants(StrimziOptions& options, KeycloakSettings& keycloak) {
  constexpr std::int32_t kRefreshThreadsMax = 32;
  const auto positive_seconds = [&options](std::string_view suffix) {
    const std::int32_t seconds = options.number(keycloak_key(suffix), 0);
    return std::chrono::seconds(seconds > 0 ? seconds : 300);
  };
  keycloak.cluster_name = options.text(keycloak_key("kafka.cluster.name")).value_or("kafka-cluster");
  keycloak.delegates_to_acls = options.flag(keycloak_key("delegate.to.kafka.acl"), false);
  keycloak.reuses_grants = options.flag(keycloak_key("reuse.grants"), true);
  keycloak.refresh_period = std::chrono::seconds(options.number(keycloak_key("grants.refresh.period.seconds"), 60));
  keycloak.idle_time_max = positive_seconds("grants.max.idle.time.seconds");
  keycloak.gc_period = positive_seconds("grants.gc.period.seconds");
  const std::int32_t threads = options.number(keycloak_key("grants.refresh.pool.size"), 5);
  if (threads < 1) options.reject(keycloak_key("grants.refresh.pool.size"), "must be at least 1");
  keycloak.refresh_threads = static_cast<std::size_t>(std::min(threads, kRefreshThreadsMax));
}

void read_keycloak_server(StrimziOptions& options, KeycloakSettings& keycloak) {
  keycloak.token_endpoint = options.url("oauth.token.endpoint.uri").value_or("");
  if (keycloak.token_endpoint.empty()) options.reject(keycloak_key("token.endpoint.uri"), "must be set");
  keycloak.client_id = options.text("oauth.client.id").value_or("");
  if (keycloak.client_id.empty()) options.reject(keycloak_key("client.id"), "must be set");
  const StrimziHttpSettings http = read_strimzi_http(options);
  keycloak.retries = options.number(keycloak_key("http.retries"), 0);
  keycloak.call.read_timeout = http.read_timeout;
  keycloak.call.connect_timeout = http.connect_timeout;
  keycloak.call.checks_host_name = http.checks_host_name;
  if (http.sends_accept_header) keycloak.call.headers = "Accept: application/json\r\n";
  if (auto trusted = auth::read_trusted_pem(http.truststore)) {
    keycloak.call.trusted_pem = std::move(*trusted);
  } else {
    options.reject(keycloak_key("ssl.truststore.*"), "cannot be used: " + trusted.error().message);
  }
}

ConfigResult<AuthorizerSettings> read_keycloak(const ConfigMap& given) {
  if (!has_oauth_principals(given))
    return invalid_config(fmt::format("KeycloakAuthorizer needs principal.builder.class={}", kStrimziPrincipalBuilder));
  StrimziOptions options(given);
  options.prefer(kKeycloakPrefix);
  KeycloakSettings keycloak;
  read_keycloak_server(options, keycloak);
  read_keycloak_grants(options, keycloak);
  options.flag("oauth.enable.metrics", false);  // It changes no verdict.
  for (const auto& [name, value] : given)
    if (name.starts_with(kKeycloakPrefix) && !options.found().contains(name)) options.reject(name, kUnknownOption);
  if (!options.problem().empty()) return invalid_config(options.problem());
  return AuthorizerSettings{std::nullopt, std::move(keycloak)};
}

}  // namespace

ConfigResult<AuthorizerSettings> read_authorizer_settings(const ConfigMap& keys) {
  const auto kind = remote_authorizer_of(keys);
  if (!kind) return AuthorizerSettings();
  return kind == RemoteAuthorizerKind::opa ? read_opa(keys) : read_keycloak(keys);
}

}  // namespace muir::server
