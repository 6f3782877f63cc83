#include "server/config/encryption_settings.h"

#include <sstream>

#include <re2/re2.h>

namespace muir::server {
namespace {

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
  if (transit.token_file.empty())
    return invalid_config("muir.encryption.transit.url needs muir.encryption.transit.token.file");
  if (!re2::RE2::FullMatch(transit.key_prefix, kPrefix))
    return invalid_config(
        "muir.encryption.transit.key.prefix may have letters, digits and '_', and after these '.' and '-'");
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
  if (!transit.url.empty() || !transit.token_file.empty()) {
    if (transit.url.ends_with('/')) transit.url.pop_back();
    if (const auto checked = check_transit_settings(transit); !checked) return checked.error();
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
