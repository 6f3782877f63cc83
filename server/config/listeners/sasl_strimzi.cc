#include "server/config/listeners/sasl_strimzi.h"

#include <algorithm>

#include <fmt/format.h>

#include "auth/claims/claim_rules.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

constexpr std::string_view kServerHandlerKey = "sasl.server.callback.handler.class";

// The library's server handlers do not read these, or only name their metrics by them.  Most are for its login handler,
// which shares the JAAS text.
constexpr std::string_view kOptionsWithoutCheck[] = {
    "oauth.access.token",
    "oauth.access.token.location",
    "oauth.client.assertion",
    "oauth.client.assertion.location",
    "oauth.client.assertion.type",
    "oauth.config.id",
    "oauth.crypto.provider.bouncycastle",
    "oauth.crypto.provider.bouncycastle.position",
    "oauth.max.token.expiry.seconds",
    "oauth.password.grant.password",
    "oauth.password.grant.username",
    "oauth.refresh.token",
    "oauth.refresh.token.location",
};

// Returns the mechanism of one of Strimzi's handlers in lower case, and an empty text for another class.
std::string_view strimzi_mechanism_of(std::string_view class_name) {
  if (trim(class_name) == kStrimziBearerHandler) return "oauthbearer";
  return trim(class_name) == kStrimziPlainHandler ? "plain" : "";
}

// Reads a flag that is true by default, and has a deprecated name with the opposite meaning.
bool read_renamed_flag(StrimziOptions& options, std::string_view name, std::string_view opposite) {
  if (!options.text(opposite)) return options.flag(name, true);
  if (options.text(name)) options.reject(name, fmt::format("cannot be set together with {}", opposite));
  return !options.flag(opposite, false);
}

template <class Query>
std::optional<Query> read_json_path(StrimziOptions& options, std::string_view name,
                                    BasicResult<Query, std::string> (*parse)(std::string_view)) {
  const auto text = options.text(name);
  if (!text) return std::nullopt;
  auto query = parse(trim(*text));
  if (query) return std::move(*query);
  options.reject(name, "cannot be read " + query.error());
  return std::nullopt;
}

auth::ClaimRules::UserClaim read_user_claim(StrimziOptions& options, const std::string& stem) {
  const std::string option = stem + ".claim";
  auth::ClaimRules::UserClaim claim;
  claim.name = trim(options.text(option).value_or(""));
  claim.prefix = options.text(stem + ".prefix");
  const bool is_path = options.flag("oauth.force.jsonpath.username.extraction", false) || claim.name.starts_with('[');
  if (is_path && claim.is_set()) claim.query = read_json_path(options, option, auth::parse_claim_query);
  return claim;
}

auth::ClaimRules read_claim_rules(StrimziOptions& options) {
  auth::ClaimRules rules;
  rules.issuer = options.text("oauth.valid.issuer.uri");
  if (options.flag("oauth.check.issuer", true) && !rules.issuer)
    options.reject("oauth.valid.issuer.uri", "must be set, unless oauth.check.issuer is false");
  if (options.flag("oauth.check.audience", false)) {
    rules.audience = options.text("oauth.client.id");
    if (!rules.audience) options.reject("oauth.check.audience", "needs oauth.client.id");
  }
  rules.needs_bearer_type =
      read_renamed_flag(options, "oauth.check.access.token.type", "oauth.validation.skip.type.check");
  rules.token_type = options.text("oauth.valid.token.type");
  rules.custom_check = read_json_path(options, "oauth.custom.claim.check", auth::parse_claim_filter);
  rules.groups = read_json_path(options, "oauth.groups.claim", auth::parse_claim_query);
  rules.user = read_user_claim(options, "oauth.username");
  rules.fallback_user = read_user_claim(options, "oauth.fallback.username");
  const bool has_fallback = options.text("oauth.fallback.username.claim").has_value();
  if (has_fallback && !options.text("oauth.username.claim"))
    options.reject("oauth.fallback.username.claim", "needs oauth.username.claim");
  if (rules.fallback_user.prefix && !has_fallback)
    options.reject("oauth.fallback.username.prefix", "needs oauth.fallback.username.claim");
  return rules;
}

StrimziHandlerSettings::Keys read_key_options(StrimziOptions& options) {
  using std::chrono::seconds;
  StrimziHandlerSettings::Keys keys{options.url("oauth.jwks.endpoint.uri"),
                                    seconds(options.number("oauth.jwks.refresh.seconds", 300)),
                                    seconds(options.number("oauth.jwks.expiry.seconds", 360)),
                                    seconds(options.number("oauth.jwks.refresh.min.pause.seconds", 1)),
                                    options.flag("oauth.jwks.ignore.key.use", false),
                                    options.flag("oauth.fail.fast", true)};
  const bool is_jwt = read_renamed_flag(options, "oauth.access.token.is.jwt", "oauth.tokens.not.jwt");
  if (!keys.url) return keys;
  if (!is_jwt) options.reject("oauth.jwks.endpoint.uri", "needs oauth.access.token.is.jwt=true");
  if (keys.refresh.count() <= 0) options.reject("oauth.jwks.refresh.seconds", "must be positive");
  if (keys.pause_min.count() < 0) options.reject("oauth.jwks.refresh.min.pause.seconds", "must not be negative");
  if (keys.expiry < keys.refresh + seconds(60))
    options.reject("oauth.jwks.expiry.seconds", "must be at least 60 more than oauth.jwks.refresh.seconds");
  return keys;
}

StrimziHandlerSettings::Introspection read_introspection_options(StrimziOptions& options) {
  const std::string parameter(trim(options.text("oauth.introspection.token.param.name").value_or("")));
  return {options.url("oauth.introspection.endpoint.uri"), parameter.empty() ? "token" : parameter,
          options.url("oauth.userinfo.endpoint.uri")};
}

StrimziHandlerSettings::Grant read_grant_options(StrimziOptions& options) {
  StrimziHandlerSettings::Grant grant;
  grant.url = options.url("oauth.token.endpoint.uri");
  grant.form.emplace_back("grant_type",
                          options.text("oauth.client.credentials.grant.type").value_or("client_credentials"));
  if (const auto scope = options.text("oauth.scope")) grant.form.emplace_back("scope", *scope);
  if (const auto audience = options.text("oauth.audience")) grant.form.emplace_back("audience", *audience);
  return grant;
}

StrimziHandlerSettings::Credentials read_credential_options(StrimziOptions& options) {
  StrimziHandlerSettings::Credentials own{options.text("oauth.client.id"), options.text("oauth.client.secret"),
                                          options.text("oauth.server.bearer.token"),
                                          options.text("oauth.server.bearer.token.location")};
  if (own.client_id && (own.token || own.token_file))
    options.reject("oauth.client.id", "cannot be set together with oauth.server.bearer.token or its location");
  return own;
}

void check_token_endpoints(const StrimziHandlerSettings& settings, StrimziOptions& options) {
  if (settings.keys.url.has_value() == settings.introspection.url.has_value())
    return options.reject("oauth.jwks.endpoint.uri", "or oauth.introspection.endpoint.uri must be set, but not both");
  const std::string& url = settings.keys.url ? *settings.keys.url : *settings.introspection.url;
  const bool expects_tls = options.text("oauth.ssl.truststore.location") || settings.http.truststore.certificates ||
                           !settings.http.checks_host_name;
  if (expects_tls && !to_lower(url).starts_with("https:"))
    options.reject(settings.keys.url ? "oauth.jwks.endpoint.uri" : "oauth.introspection.endpoint.uri",
                   "must be an https: URL, because oauth.ssl.* options are set");
}

// Call it after every option has been read.  The library reads no option with another prefix.
void reject_other_options(const ConfigMap& given, StrimziOptions& options) {
  if (options.flag("oauth.enable.metrics", false))
    options.reject("oauth.enable.metrics",
                   "is not supported: Muir does not have the library's metrics; set it to false");
  for (const auto& entry : given) {
    const std::string& name = entry.first;
    const bool is_known = options.found().contains(name) || name.starts_with("oauth.sasl.extension.") ||
                          std::ranges::count(kOptionsWithoutCheck, std::string_view(name)) > 0;
    if (name.starts_with("oauth.") && !is_known)
      options.reject(name, "is not supported by this version, and may protect something: correct or remove it");
  }
}

void warn_of_strimzi_options(const std::string& name, StrimziOptions& options, std::vector<std::string>& warnings) {
  if (options.text("oauth.groups.claim.delimiter").value_or(",") != ",")
    warnings.push_back(name + ": oauth.groups.claim.delimiter has no effect: like the library, Muir splits at commas");
  if (options.property("http.proxyHost") || options.property("https.proxyHost"))
    warnings.push_back(name + ": Muir connects to the authorization server directly, not through the JVM's proxyHost");
}

}  // namespace

bool names_strimzi_handler(const ListenerKeys& keys, std::string_view mechanism) {
  const std::string lower = to_lower(mechanism);
  const std::string* const handler = keys.find(fmt::format("{}.{}", lower, kServerHandlerKey));
  return handler != nullptr && strimzi_mechanism_of(*handler) == lower;
}

ConfigResult<std::shared_ptr<StrimziHandler>> read_strimzi_handler(const ListenerKeys& keys, std::string_view mechanism,
                                                                   const std::optional<auth::JaasEntry>& jaas,
                                                                   std::vector<std::string>& warnings) {
  auto handler = std::make_shared<StrimziHandler>();
  StrimziHandlerSettings& settings = handler->settings;
  settings.name = keys.name(to_lower(mechanism));
  if (!jaas)
    return invalid_config(fmt::format(
        "{}.sasl.jaas.config must be set, or KAFKA_OPTS must name a JAAS file with the login module of {}: the options "
        "of Strimzi's OAuth handler are defined there",
        settings.name, mechanism));
  StrimziOptions options(jaas->options);
  settings.keys = read_key_options(options);
  settings.introspection = read_introspection_options(options);
  settings.http = read_strimzi_http(options);
  check_token_endpoints(settings, options);
  settings.grant = read_grant_options(options);
  if (mechanism != "PLAIN") settings.grant = {};
  settings.credentials = read_credential_options(options);
  settings.rules = std::make_shared<const auth::ClaimRules>(read_claim_rules(options));
  warn_of_strimzi_options(settings.name, options, warnings);
  reject_other_options(jaas->options, options);
  if (!options.problem().empty())
    return invalid_config(fmt::format("{}.sasl.jaas.config is not valid: {}", settings.name, options.problem()));
  settings.options = options.found();
  const std::string* const builder = keys.find("principal.builder.class");
  handler->has_principal_builder = builder != nullptr && trim(*builder) == kStrimziPrincipalBuilder;
  return handler;
}

ConfigResult<> check_strimzi_keys(const ConfigMap& settings, const ConfigMap& file) {
  for (const ConfigMap* const keys : {&settings, &file})
    for (const auto& [name, value] : *keys) {
      const std::string_view mechanism = name.ends_with(kServerHandlerKey) ? strimzi_mechanism_of(value) : "";
      if (mechanism.empty()) continue;
      const std::string ending = fmt::format(".{}.{}", mechanism, kServerHandlerKey);
      if (!name.starts_with("listener.name.") || !name.ends_with(ending))
        return invalid_config(fmt::format("{}={} must be set as listener.name.<listener>{}", name, value, ending));
      const std::string jaas = name.substr(0, name.size() - kServerHandlerKey.size()) + "sasl.jaas.config";
      for (const std::string& key : {name, jaas, fmt::format("{}.sasl.jaas.config", mechanism)})
        if (settings.contains(key) && (!file.contains(key) || file.at(key) != settings.at(key)))
          return invalid_config(fmt::format(
              "{} cannot be a dynamic setting: Strimzi's OAuth handlers are configured only in the node's file", key));
    }
  return {};
}

}  // namespace muir::server
