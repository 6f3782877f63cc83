#include "server/config/encryption_settings.h"

#include <sstream>

#include <re2/re2.h>

namespace muir::server {
namespace {

std::string transit_auth_value(const BrokerConfig& config, const std::string& name) {
  return config.value("muir.encryption.transit.auth." + name).value_or("");
}

// Returns the URL of an engine up to and including /v1/.  A host may have that name too.
std::string api_url_of(const std::string& url) {
  constexpr std::string_view kVersion = "/v1/";
  return url.substr(0, url.find(kVersion, url.find("//") + 2) + kVersion.size());
}

ConfigResult<> check_transit_settings(const TransitSettings& transit) {
  static const re2::RE2 kUrl(
      R"(https?://(?:[\w.-]+|\[[0-9a-fA-F:.]+\])(?::(\d{1,5}))?(?:/[\w.~-]+)*/v1(?:/[\w.~-]+)+)");
  static const re2::RE2 kProtected(R"(https:.*|http://(localhost|127(\.\d{1,3}){3}|\[::1\])[:/].*)");
  static const re2::RE2 kPrefix(R"((\w[\w.-]*)?)");
  constexpr int kHighestPort = 65535;
  std::string port;
  if (!re2::RE2::FullMatch(transit.url, kUrl, &port) ||
      (!port.empty() && (std::stoi(port) == 0 || std::stoi(port) > kHighestPort)))
    return invalid_config("muir.encryption.transit.url must name the engine, as in https://HOST:8200/v1/transit");
  if (!re2::RE2::FullMatch(transit.url, kProtected))
    return invalid_config("muir.encryption.transit.url must use https unless the server is on loopback");
  if (!re2::RE2::FullMatch(transit.key_prefix, kPrefix))
    return invalid_config(
        "muir.encryption.transit.key.prefix may have letters, digits and '_', and after these '.' and '-'");
  return {};
}

// `transit.url` is valid.
ConfigResult<> read_transit_login(const BrokerConfig& config, TransitSettings& transit) {
  constexpr std::string_view kServiceAccountToken = "/var/run/secrets/kubernetes.io/serviceaccount/token";
  static const re2::RE2 kPath(R"(((?:\w[\w.~-]*/)*?)auth(?:/\w[\w.~-]*)+)");
  const std::string method = transit_auth_value(config, "method"), api = api_url_of(transit.url);
  const bool is_by_token = method == "token", is_approle = method == "approle";
  std::string path = transit_auth_value(config, "path"), name_space;
  if (path.empty()) path = "auth/" + method;
  if (!re2::RE2::FullMatch(path, kPath, &name_space))
    return invalid_config("muir.encryption.transit.auth.path must be a path below /v1/, as in auth/approle");
  transit.renewal_url = api + name_space + "auth/token/renew-self";
  TransitLogin login{api + path + "/login", is_approle ? "role_id" : "role", is_approle ? "secret_id" : "jwt",
                     transit_auth_value(config, "role"), transit_auth_value(config, "secret.file")};
  if (is_by_token && (!login.role.empty() || !login.secret_file.empty()))
    return invalid_config(
        "A role or a secret for Vault needs muir.encryption.transit.auth.method=approle or kubernetes");
  if (is_by_token && transit.token_file.empty())
    return invalid_config(
        "muir.encryption.transit.url needs muir.encryption.transit.token.file or muir.encryption.transit.auth.method");
  if (is_by_token) return {};
  const std::string needs = "muir.encryption.transit.auth.method=" + method + " needs ";
  if (!transit.token_file.empty()) return invalid_config(needs + "no muir.encryption.transit.token.file: remove one");
  if (login.role.empty()) return invalid_config(needs + "muir.encryption.transit.auth.role");
  if (login.secret_file.empty() && is_approle)
    return invalid_config(needs + "muir.encryption.transit.auth.secret.file");
  if (login.secret_file.empty()) login.secret_file = kServiceAccountToken;
  transit.login = std::move(login);
  return {};
}

}  // namespace

ConfigResult<std::optional<EncryptionSettings>> EncryptionSettings::from(const BrokerConfig& config) {
  const auto duration = [&config](std::string_view key) {
    return std::chrono::milliseconds(std::stoll(config.value(key).value()));
  };
  EncryptionSettings settings;
  settings.key_dir = config.value("muir.encryption.key.dir").value_or("");
  std::istringstream command(config.value("muir.encryption.key.command").value_or(""));
  for (std::string word; command >> word;) settings.key_command.push_back(word);
  TransitSettings transit{config.value("muir.encryption.transit.url").value_or(""),
                          config.value("muir.encryption.transit.token.file").value_or(""),
                          config.value("muir.encryption.transit.ca.file").value_or(""),
                          config.value("muir.encryption.transit.key.prefix").value_or(""),
                          duration("muir.encryption.transit.timeout.ms")};
  if (!transit.url.empty() || !transit.token_file.empty() || transit_auth_value(config, "method") != "token") {
    if (transit.url.ends_with('/')) transit.url.pop_back();
    if (const auto checked = check_transit_settings(transit); !checked) return checked.error();
    if (const auto read = read_transit_login(config, transit); !read) return read.error();
    settings.transit = std::move(transit);
  }
  if (settings.key_dir.empty() && settings.key_command.empty() && !settings.transit)
    return std::optional<EncryptionSettings>{};
  if (!settings.key_dir.empty() && !settings.key_command.empty())
    return invalid_config("Set either muir.encryption.key.dir or muir.encryption.key.command, not both");
  settings.command_timeout = duration("muir.encryption.key.command.timeout.ms");
  settings.refresh_interval = duration("muir.encryption.key.refresh.ms");
  settings.allows_old_plaintext = config.value("muir.encryption.allow.old.plaintext") == "true";
  return std::optional(std::move(settings));
}

bool has_key_source(const BrokerConfig& config) {
  const auto settings = EncryptionSettings::from(config);
  return settings && settings->has_value();
}

}  // namespace muir::server
