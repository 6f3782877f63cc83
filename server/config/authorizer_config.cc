#include "server/config/authorizer_config.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/listeners/sasl_strimzi.h"

namespace muir::server {
namespace {

std::string_view text_of(const ConfigMap& config, std::string_view key) {
  const auto at = config.find(key);
  return at == config.end() ? std::string_view() : trim(at->second);
}

// As Java's Boolean.parseBoolean: what is not "true" is false.
bool is_true(std::string_view text) {
  return std::ranges::equal(text, std::string_view("true"),
                            [](char a, char b) { return std::tolower(static_cast<unsigned char>(a)) == b; });
}

}  // namespace

std::optional<RemoteAuthorizerKind> remote_authorizer_of(const ConfigMap& keys) {
  const std::string_view name = text_of(keys, "authorizer.class.name");
  if (name == kOpaAuthorizer) return RemoteAuthorizerKind::opa;
  if (name == kKeycloakAuthorizer) return RemoteAuthorizerKind::keycloak;
  return std::nullopt;
}

bool is_authorizer_key(const ConfigMap& keys, std::string_view name) {
  constexpr std::string_view kOfKeycloak[] = {kKeycloakPrefix,
                                              "oauth.client.id",
                                              "oauth.token.endpoint.uri",
                                              "oauth.ssl.",
                                              "oauth.connect.timeout.seconds",
                                              "oauth.read.timeout.seconds",
                                              "oauth.include.accept.header",
                                              "oauth.enable.metrics"};
  const auto kind = remote_authorizer_of(keys);
  if (kind == RemoteAuthorizerKind::opa) return name.starts_with(kOpaPrefix);
  return kind && std::ranges::any_of(kOfKeycloak, [name](std::string_view prefix) { return name.starts_with(prefix); });
}

bool has_oauth_principals(const ConfigMap& keys) {
  return text_of(keys, "principal.builder.class") == kStrimziPrincipalBuilder;
}

ConfigResult<> read_authorizer(const ConfigMap& effective, BrokerConfig& config) {
  config.has_standard_authorizer = text_of(effective, "authorizer.class.name") == kStandardAuthorizer;
  config.allow_everyone_if_no_acl_found = is_true(text_of(effective, "allow.everyone.if.no.acl.found"));
  // Parted by semicolons, since a name out of a certificate has commas.
  std::string_view rest = text_of(effective, "super.users");
  while (!rest.empty()) {
    const auto end = std::min(rest.find(';'), rest.size());
    const std::string_view user = trim(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (user.empty()) continue;
    if (user.size() != end && remote_authorizer_of(effective))
      return invalid_value(
          "super.users", user,
          "the Java plug-in of this authorizer ignores an entry with spaces around it; remove the spaces or the entry");
    if (user.find(':') == std::string_view::npos)
      return invalid_value("super.users", std::string(user), "expected a string in format principalType:principalName");
    config.super_users.emplace_back(user);
  }
  return {};
}

}  // namespace muir::server
