#include "server/config/container/former_security.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/container/bitnami_environment.h"
#include "server/config/container/image_family.h"
#include "server/config/files/config_text.h"
#include "server/config/files/properties.h"
#include "server/config/files/settings_file.h"

namespace muir::server {
namespace {

// The ends of the keys that decide who is admitted, and whose values cannot be ranked.
constexpr std::string_view kGuardKeys[] = {
    "ssl.truststore.location", "ssl.truststore.certificates",    "ssl.enabled.protocols", "ssl.cipher.suites",
    "authorizer.class.name",   "allow.everyone.if.no.acl.found", "super.users",
};

std::optional<ConfigMap> keys_of_text(const std::string& text, const std::vector<std::string>& overrides) {
  auto keys = parse_properties(text);
  if (keys) keys = with_overrides(std::move(*keys), overrides);
  return keys ? std::optional(std::move(*keys)) : std::nullopt;
}

bool lacks_key_store(const ConfigMap& keys, const ContainerFiles& files) {
  const auto is_other_store = [](const auto& setting) {
    return setting.first.ends_with(".ssl.keystore.location") || setting.first.ends_with("ssl.keystore.key");
  };
  const std::string location = setting_or(keys, "ssl.keystore.location");
  return location.ends_with("/certs/kafka.keystore.jks") && !files.exists(location) &&
         std::ranges::none_of(keys, is_other_store);
}

// Returns the settings of version 0.1.0, or nullopt if it could not start with them.
std::optional<ConfigMap> former_settings(const Environment& environment, const ContainerFiles& files,
                                         const std::optional<std::string>& file,
                                         const std::vector<std::string>& overrides) {
  const std::string path = file.value_or(bitnami_settings_file(environment));
  if (files.exists(path)) {
    const auto text = files.read(path);
    return text ? keys_of_text(*text, overrides) : std::nullopt;
  }
  const ContainerFiles without_jaas_file{
      [&files](const std::string& one) { return !one.ends_with("/kafka_jaas.conf") && files.exists(one); }, files.read};
  const auto variables = read_bitnami_environment(environment, without_jaas_file, false);
  auto keys = variables ? keys_of_text(variables->lines.text(), overrides) : std::nullopt;
  return keys && !lacks_key_store(*keys, files) ? keys : std::nullopt;
}

// The value of a key, or for `listener.name.NAME.KEY` that of KEY if the listener has none of its own.
std::string effective_value(const ConfigMap& keys, const std::string& key) {
  constexpr std::string_view kListener = "listener.name.";
  if (keys.contains(key) || !key.starts_with(kListener)) return setting_or(keys, key);
  return setting_or(keys, key.substr(key.find('.', kListener.size()) + 1));
}

bool is_weakened(const std::string& key, const std::string& former, const std::string& now) {
  if (former == now) return false;
  if (key.ends_with("ssl.client.auth")) return to_lower(former) != "none" && to_lower(now) != "required";
  if (key.ends_with("sasl.enabled.mechanisms")) {
    const auto enabled = split_list(former);
    const auto is_new = [&enabled](const std::string& one) { return std::ranges::count(enabled, one) == 0; };
    return std::ranges::any_of(split_list(now), is_new);
  }
  if (key.ends_with("sasl.jaas.config")) return former.find(" user_") != std::string::npos;
  if (key == "listeners" || key == "listener.security.protocol.map")
    return to_upper(former).find("SSL") != std::string::npos || to_upper(former).find("SASL") != std::string::npos;
  return std::ranges::any_of(kGuardKeys, [&key](std::string_view end) { return key.ends_with(end); });
}

}  // namespace

ConfigResult<> check_former_security(const std::string& text, const Environment& environment,
                                     const ContainerFiles& files, const std::optional<std::string>& file,
                                     const std::vector<std::string>& overrides) {
  const std::string variable = find_variable_of_bitnami(environment);
  if (variable.empty()) return {};
  const auto former = former_settings(environment, files, file, overrides);
  const auto keys = keys_of_text(text, overrides);
  if (!former || !keys) return {};
  std::vector<std::string> weakened;
  for (const auto& [key, value] : *former) {
    if (!is_weakened(key, setting_or(*former, key), effective_value(*keys, key))) continue;
    const bool is_printable = !key.ends_with("sasl.jaas.config") && !key.ends_with(".certificates");
    weakened.push_back(is_printable ? fmt::format("{}={}", key, value) : key);
  }
  if (weakened.empty()) return {};
  return invalid_config(fmt::format(
      "This node may admit more clients than with Muir 0.1.0, which applied the rules of bitnami/kafka because {} is "
      "set. These settings would be lost: {}. Give each of them a value beside your other settings (ssl.client.auth is "
      "KAFKA_SSL_CLIENT_AUTH), or remove the variables of bitnami/kafka",
      variable, join(weakened, ", ")));
}

}  // namespace muir::server
