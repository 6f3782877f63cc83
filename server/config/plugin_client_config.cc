#include "server/config/plugin_client_config.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/ineffective_keys.h"
#include "server/config/keys/endpoint.h"
#include "server/config/keys/key_table.h"
#include "server/config/protection.h"

namespace muir::server {
namespace {

// A client has the same TLS and SASL keys as a broker, and the same classes are built in.
bool is_implemented_client_key(const std::string& key, const std::string& value) {
  if (key == "bootstrap.servers" || key == "client.id" || key == "security.protocol" || key == "sasl.mechanism")
    return true;
  return (key.starts_with("ssl.") || key.starts_with("sasl.")) && find_broker_key(key) != nullptr &&
         check_protection({{key, value}});
}

ConfigResult<> check_client_bootstrap(const PluginClientConfig& config) {
  const std::string key = config.prefix + "bootstrap.servers";
  const auto given = config.keys.find("bootstrap.servers");
  if (given == config.keys.end())
    return invalid_config(fmt::format("Missing required configuration \"{}\" which has no default value.", key));
  const auto servers = parse_bootstrap_servers(split_list(given->second));
  if (!servers || servers->empty()) return invalid_value(key, given->second, "Expected a list of HOST:PORT");
  return {};
}

}  // namespace

ConfigError unsupported_plugin_key(std::string_view key) {
  return {ConfigError::Kind::unprotected,
          fmt::format("{} is not supported by this version: correct or remove the key", key)};
}

ConfigResult<PluginClientConfig> PluginClientConfig::read(const ConfigMap& given, std::string_view prefix,
                                                          std::span<const ConfigKey> own_keys, ConfigMap defaults) {
  PluginClientConfig config{std::string(prefix), std::move(defaults)};
  for (const auto& [name, value] : given) {
    if (!name.starts_with(prefix) || std::ranges::count(own_keys, name, &ConfigKey::name) > 0) continue;
    const std::string key = name.substr(prefix.size());
    if (tunes_java_client(key)) continue;
    if (!is_implemented_client_key(key, value)) return unsupported_plugin_key(name);
    config.keys[key] = trim(value);
  }
  if (auto checked = check_client_bootstrap(config); !checked) return checked.error();
  return config;
}

}  // namespace muir::server
