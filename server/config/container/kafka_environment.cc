#include "server/config/container/kafka_environment.h"

#include <algorithm>
#include <filesystem>

#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

constexpr std::string_view kPrefix = "KAFKA_";
constexpr const char* kSecrets = "/etc/kafka/secrets";
constexpr std::string_view kDataDirectory = "/var/lib/kafka/data";

// A variable that names a file in kSecrets, and the setting that gets its path or its text.
struct SecretVariable {
  std::string_view variable;
  std::string_view key;
  bool is_path;
};
constexpr SecretVariable kSecretVariables[] = {
    {"KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location", true},
    {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password", false},
    {"KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password", false},
    {"KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location", true},
    {"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password", false},
};

bool can_come_from_file(const std::string& variable) {
  return variable.starts_with(kPrefix) && is_known_setting(setting_name(variable.substr(kPrefix.size())));
}

ConfigResult<> add_secrets(const Environment& environment, const ContainerFiles& files, VariableLines& lines) {
  for (const auto& [name, key, is_path] : kSecretVariables) {
    const std::string file = value_of(environment, name);
    if (file.empty()) continue;
    const std::string variable(name), path = std::filesystem::path(kSecrets) / file;  // An absolute path stays.
    const auto value = is_path ? ConfigResult<std::string>(path) : read_secret(files, variable, path);
    if (!value) return value.error();
    if (const auto added = lines.add(variable, key, *value); !added) return added;
  }
  return {};
}

// `NAME://host:port,...` with every host replaced by 0.0.0.0.
std::string on_every_interface(std::string_view advertised) {
  std::vector<std::string> listeners = split_list(advertised);
  for (std::string& listener : listeners) {
    const auto host = listener.find("://");
    const auto port = listener.rfind(':');
    if (host != std::string::npos && port > host) listener.replace(host + 3, port - host - 3, "0.0.0.0");
  }
  return join(listeners, ",");
}

ConfigResult<> add_listeners(const Environment& environment, VariableLines& lines) {
  constexpr const char* kAdvertised = "KAFKA_ADVERTISED_LISTENERS";
  const std::string advertised = value_of(environment, kAdvertised);
  if (advertised.empty() || !value_of(environment, "KAFKA_LISTENERS").empty()) return {};
  return lines.add(kAdvertised, "listeners", on_every_interface(advertised));
}

bool is_setting(std::string_view variable) {
  return variable.starts_with(kPrefix) && !is_for_jvm(variable) &&
         std::ranges::find(kSecretVariables, variable, &SecretVariable::variable) == std::end(kSecretVariables);
}

ConfigResult<> add_settings(const Environment& environment, EnvironmentSettings& settings) {
  for (const auto& [variable, value] : environment) {
    if (variable.starts_with("CONFLUENT_")) settings.unused.push_back(variable);
    if (!is_setting(variable)) continue;
    const auto added = settings.lines.add(variable, setting_name(variable.substr(kPrefix.size())), value);
    if (!added) return added;
  }
  return {};
}

}  // namespace

ConfigResult<EnvironmentSettings> read_kafka_environment(Environment environment, const ContainerFiles& files) {
  EnvironmentSettings settings;
  settings.defaults = {{"log.dir", std::string(kDataDirectory)}};
  const std::string cluster_id = value_of(environment, "CLUSTER_ID");
  if (!cluster_id.empty()) settings.cluster_id = cluster_id;
  if (const auto read = read_file_variables(environment, files, can_come_from_file); !read) return read.error();
  if (const auto added = add_settings(environment, settings); !added) return added.error();
  if (const auto added = add_listeners(environment, settings.lines); !added) return added.error();
  if (const auto added = add_secrets(environment, files, settings.lines); !added) return added.error();
  return settings;
}

}  // namespace muir::server
