#include <string>
#include <utility>

#include "auth/tls/stores/trusted_pem.h"
#include "server/config/listeners/strimzi_options.h"
#include "server/runtime/http/http_text.h"
#include "server/transport/tokens/login_handlers.h"

namespace muir::server {
namespace {

// Returns the fields with which a client without a secret proves who it is (RFC 7523).
FormFields read_client_assertion(StrimziOptions& options, const std::string& id, TokenEndpoint& endpoint) {
  const std::string type =
      options.text("oauth.client.assertion.type").value_or("urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
  FormFields form{{"client_id", id}, {"client_assertion_type", type}};
  endpoint.assertion_file = options.text("oauth.client.assertion.location").value_or("");
  if (!endpoint.assertion_file.empty()) return form;
  const auto assertion = options.text("oauth.client.assertion");
  if (!assertion) options.reject("oauth.client.secret", "is missing: the issuer needs it, or an assertion");
  form.emplace_back("client_assertion", assertion.value_or(""));
  return form;
}

void read_grant(StrimziOptions& options, TokenEndpoint& endpoint) {
  for (const char* name : {"oauth.refresh.token", "oauth.refresh.token.location", "oauth.password.grant.username"})
    if (options.text(name)) options.reject(name, "is not supported: use client credentials or a token file");
  const std::string id = options.text("oauth.client.id").value_or("");
  if (id.empty()) options.reject("oauth.client.id", "is missing: the issuer needs it");
  const auto secret = options.text("oauth.client.secret");
  if (secret) endpoint.headers += basic_authorization(form_escaped(id), form_escaped(*secret));
  FormFields form = secret ? FormFields() : read_client_assertion(options, id, endpoint);
  form.emplace_back("grant_type", options.text("oauth.client.credentials.grant.type").value_or("client_credentials"));
  if (const auto scope = options.text("oauth.scope")) form.emplace_back("scope", *scope);
  if (const auto audience = options.text("oauth.audience")) form.emplace_back("audience", *audience);
  endpoint.form = form_encoded(form);
}

TokenEndpoint read_strimzi_endpoint(StrimziOptions& options) {
  const StrimziHttpSettings http = read_strimzi_http(options);
  TokenEndpoint endpoint{.url = options.url("oauth.token.endpoint.uri").value_or(""),
                         .headers = http.sends_accept_header ? kAcceptJson : "",
                         .checks_host_name = http.checks_host_name,
                         .connect_timeout = http.connect_timeout,
                         .read_timeout = http.read_timeout};
  if (endpoint.url.empty())
    options.reject("oauth.token.endpoint.uri", "is missing: set it, or oauth.access.token.location");
  read_grant(options, endpoint);
  if (auto trusted = auth::read_trusted_pem(http.truststore)) {
    endpoint.trusted_pem = std::move(*trusted);
  } else {
    options.reject("oauth.ssl.truststore.*", "cannot be used: " + trusted.error().message);
  }
  return endpoint;
}

}  // namespace

ConfigResult<TokenSettings> read_strimzi_login_handler(const ConfigMap& given) {
  StrimziOptions options(given);
  TokenSettings settings;
  settings.file = options.text("oauth.access.token.location").value_or("");
  if (settings.file.empty()) settings.fixed_token = options.text("oauth.access.token").value_or("");
  if (settings.file.empty() && settings.fixed_token.empty()) settings.endpoint = read_strimzi_endpoint(options);
  settings.lifetime_max = std::chrono::seconds(options.number("oauth.max.token.expiry.seconds", 0));
  if (!options.problem().empty()) return invalid_config("sasl.jaas.config: " + options.problem());
  return settings;
}

}  // namespace muir::server
