#include "server/config/listeners/sasl_oauth.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "auth/tls/stores/trusted_pem.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/client_keys.h"

namespace muir::server {
namespace {

constexpr std::string_view kHandlerKey = "oauthbearer.sasl.server.callback.handler.class";
constexpr std::string_view kValidator =
    "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler";

ConfigResult<bool> read_flag(const ListenerKeys& keys, std::string_view mechanism, std::string_view name) {
  const auto value = keys.value(mechanism, name);
  if (!value) return value.error();
  return std::get<bool>(*value);
}

// What the operator can add, for each claim that is not verified.
std::string lines_to_add(bool lacks_audience, bool lacks_issuer) {
  constexpr std::string_view kLine =
      " Add the line `sasl.oauthbearer.expected.{0}=` with the claim `{1}` of your tokens, or "
      "`sasl.oauthbearer.allow.unverified.{0}=true` to accept any {0}.";
  std::string lines;
  if (lacks_audience) lines += fmt::format(kLine, "audience", "aud");
  if (lacks_issuer) lines += fmt::format(kLine, "issuer", "iss");
  return lines;
}

bool names_validator(const ListenerKeys& keys) {
  const std::string* handler = keys.find(kHandlerKey);
  return handler != nullptr && trim(*handler) == kValidator;
}

// Fills the rules for audience and issuer.  Returns the lines that the settings lack, or an empty text.
ConfigResult<std::string> read_verified_claims(const ListenerKeys& keys, std::string_view mechanism,
                                               auth::JwtRules& rules) {
  const auto audiences = keys.value(mechanism, "sasl.oauthbearer.expected.audience");
  const auto issuer = keys.text(mechanism, "sasl.oauthbearer.expected.issuer");
  const auto any_audience = read_flag(keys, mechanism, "sasl.oauthbearer.allow.unverified.audience");
  const auto any_issuer = read_flag(keys, mechanism, "sasl.oauthbearer.allow.unverified.issuer");
  if (!audiences) return audiences.error();
  if (!issuer) return issuer.error();
  if (!any_audience) return any_audience.error();
  if (!any_issuer) return any_issuer.error();
  if (const auto* list = std::get_if<std::vector<std::string>>(&*audiences)) rules.audiences = *list;
  rules.any_audience = rules.audiences.empty() && *any_audience;
  if (*issuer && !trim(**issuer).empty()) rules.issuer = trim(**issuer);

  const bool lacks_audience = rules.audiences.empty() && !*any_audience, lacks_issuer = !rules.issuer && !*any_issuer;
  // The first release compared tokens with an issuer that is blank, too.
  if (lacks_issuer && *issuer && names_validator(keys)) rules.issuer = "";
  return lines_to_add(lacks_audience, lacks_issuer);
}

std::string warning_of_missing_claims(const ListenerKeys& keys, const std::string& lines) {
  // Kafka starts without these keys where no handler is named.
  const std::string_view limit =
      names_validator(keys) ? ", and does not start with metadata.version 4.4-IV0 or later" : "";
  return fmt::format("{} accepts tokens that its issuer created for other services{}.{}", keys.name("oauthbearer"),
                     limit, lines);
}

ConfigResult<auth::JwtRules> read_jwt_rules(const ListenerKeys& keys, std::string_view mechanism,
                                            std::vector<std::string>& warnings) {
  auth::JwtRules rules;
  const auto lacking = read_verified_claims(keys, mechanism, rules);
  if (!lacking) return lacking.error();
  if (!lacking->empty()) warnings.push_back(warning_of_missing_claims(keys, *lacking));
  const auto subject = keys.text(mechanism, "sasl.oauthbearer.sub.claim.name");
  const auto scope = keys.text(mechanism, "sasl.oauthbearer.scope.claim.name");
  if (!subject) return subject.error();
  if (!scope) return scope.error();
  rules.subject_claim = subject->value_or("sub");
  rules.scope_claim = scope->value_or("scope");
  const auto skew = keys.value(mechanism, "sasl.oauthbearer.clock.skew.seconds");
  if (!skew) return skew.error();
  rules.clock_skew = std::chrono::seconds(std::get<std::int32_t>(*skew));
  return rules;
}

bool is_usable(const std::optional<std::string>& url) {
  const std::string lower = to_lower(url.value_or(""));
  return std::ranges::any_of(std::array{"https://", "http://", "file:"},
                             [&](const char* scheme) { return lower.starts_with(scheme); });
}

}  // namespace

ConfigResult<SaslListenerConfig::OAuth> read_oauth(const ListenerKeys& keys, std::string_view mechanism,
                                                   std::vector<std::string>& warnings) {
  const auto url = keys.text(mechanism, "sasl.oauthbearer.jwks.endpoint.url");
  if (!url) return url.error();
  // Without the keys of an issuer nothing could be verified.  Kafka then accepts unsigned tokens.
  if (!is_usable(*url))
    return ConfigError{
        ConfigError::Kind::unprotected,
        fmt::format("{} must be an https:, http: or file: URL: tokens are verified with the keys at this "
                    "URL, and unsigned tokens are never accepted",
                    keys.name("oauthbearer.sasl.oauthbearer.jwks.endpoint.url"))};
  auto rules = read_jwt_rules(keys, mechanism, warnings);
  if (!rules) return rules.error();
  const auto refresh = keys.milliseconds(mechanism, "sasl.oauthbearer.jwks.endpoint.refresh.ms");
  const auto retry = keys.milliseconds(mechanism, "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms");
  if (!refresh) return refresh.error();
  if (!retry) return retry.error();
  return SaslListenerConfig::OAuth{**url, std::move(*rules),
                                   std::make_shared<auth::KeyRing>(auth::KeyRing::Intervals{*refresh, *retry})};
}

ConfigResult<std::string> read_issuer_authorities(const ConfigMap& options) {
  const ClientKeys keys{options};
  auto trusted =
      auth::read_trusted_pem({keys.text("ssl.truststore.type", "JKS"), keys.optional("ssl.truststore.location"),
                              keys.optional("ssl.truststore.password"), keys.optional("ssl.truststore.certificates")});
  if (!trusted) return invalid_config("the trust store in sasl.jaas.config: " + trusted.error().message);
  return std::move(*trusted);
}

ConfigResult<> check_token_claims(const ListenerKeys& keys) {
  if (!names_validator(keys)) return {};
  auth::JwtRules rules;
  const auto lacking = read_verified_claims(keys, "OAUTHBEARER", rules);
  if (!lacking) return lacking.error();
  if (lacking->empty()) return {};
  return invalid_config(fmt::format("{}={} needs a rule that says which tokens are for this cluster.{}",
                                    keys.name(kHandlerKey), kValidator, *lacking));
}

}  // namespace muir::server
