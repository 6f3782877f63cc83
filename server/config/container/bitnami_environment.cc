#include "server/config/container/bitnami_environment.h"

#include <algorithm>

#include "server/config/container/bitnami_sasl.h"
#include "server/config/container/bitnami_tls.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

constexpr std::string_view kBitnamiPrefix = "KAFKA_";
constexpr std::string_view kSettingPrefix = "KAFKA_CFG_";
constexpr std::string_view kBitnamiDataDirectory = "/bitnami/kafka/data";

// Variables of the image that are no settings of Kafka.  Those without an effect here have none that anybody would
// miss.
constexpr std::string_view kOfImage[] = {
    "KAFKA_CERTIFICATE_PASSWORD",
    "KAFKA_CLIENT_LISTENER_NAME",
    "KAFKA_CLIENT_PASSWORDS",
    "KAFKA_CLIENT_USERS",
    "KAFKA_CLUSTER_ID",
    "KAFKA_CONTROLLER_PASSWORD",
    "KAFKA_CONTROLLER_USER",
    "KAFKA_ENABLE_KRAFT",
    "KAFKA_INITIAL_CONTROLLERS",
    "KAFKA_INTER_BROKER_PASSWORD",
    "KAFKA_INTER_BROKER_USER",
    "KAFKA_KRAFT_BOOTSTRAP_SCRAM_USERS",
    "KAFKA_KRAFT_CLUSTER_ID",
    "KAFKA_MOUNTED_CONF_DIR",
    "KAFKA_TLS_CLIENT_AUTH",
    "KAFKA_TLS_TRUSTSTORE_FILE",
    "KAFKA_TLS_TYPE",
    "KAFKA_SKIP_KRAFT_STORAGE_INIT",
};

// Names of earlier versions of the image.
constexpr std::pair<std::string_view, std::string_view> kOldNames[] = {
    {"KAFKA_BROKER_PASSWORD", "KAFKA_CLIENT_PASSWORDS"},        {"KAFKA_BROKER_USER", "KAFKA_CLIENT_USERS"},
    {"KAFKA_CLIENT_LISTENER", "KAFKA_CLIENT_LISTENER_NAME"},    {"KAFKA_LOGS_DIRS", "KAFKA_CFG_LOG_DIRS"},
    {"KAFKA_MAX_MESSAGE_BYTES", "KAFKA_CFG_MESSAGE_MAX_BYTES"}, {"KAFKA_SEGMENT_BYTES", "KAFKA_CFG_LOG_SEGMENT_BYTES"},
};

bool is_of_image(std::string_view variable) {
  return std::ranges::find(kOfImage, variable) != std::end(kOfImage) || is_for_jvm(variable) ||
         (variable.starts_with("KAFKA_TLS_") && variable.ends_with("_CLIENT_AUTH"));
}

std::string setting_of(std::string_view variable) {
  std::string name = setting_name(variable.substr(kSettingPrefix.size()));
  for (const std::string_view protocol : {"sasl.ssl", "sasl.plaintext"})
    if (const auto at = name.find(protocol); at != std::string::npos) name[at + 4] = '_';
  return name;
}

bool has_bitnami_file_form(const std::string& variable) {
  return (variable != "KAFKA_TLS_TRUSTSTORE" && is_of_image(variable)) ||
         (variable.starts_with(kSettingPrefix) && is_known_setting(setting_of(variable)));
}

// The name that the image has now for a variable of its earlier versions; empty if it is none. KAFKA_CFG_NUM_PARTITIONS
// was KAFKA_NUM_PARTITIONS.
std::string current_name(std::string_view variable) {
  const auto old_name = std::ranges::find(kOldNames, variable, [](const auto& names) { return names.first; });
  if (old_name != std::end(kOldNames)) return std::string(old_name->second);
  if (!variable.starts_with(kBitnamiPrefix) || variable.starts_with(kSettingPrefix) || is_of_image(variable)) return {};
  const std::string_view rest = variable.substr(kBitnamiPrefix.size());
  return is_known_setting(setting_name(rest)) ? std::string(kSettingPrefix) + std::string(rest) : "";
}

// Renames variables of earlier versions.  They outweigh those of now, as in the image.
void use_current_names(Environment& environment) {
  const Environment given = environment;
  for (const auto& [variable, value] : given) {
    const std::string name = current_name(variable);
    if (name.empty()) continue;
    environment.erase(variable);
    environment[name] = value;
  }
}

std::vector<std::string> unused_variables(const Environment& environment, bool has_settings_file) {
  std::vector<std::string> unused;
  for (const auto& [variable, value] : environment)
    if (variable.starts_with(kBitnamiPrefix) && !is_of_image(variable) &&
        (has_settings_file || !variable.starts_with(kSettingPrefix)))
      unused.push_back(variable);
  return unused;
}

ConfigResult<> add_bitnami_settings(const Environment& environment, VariableLines& lines) {
  for (const auto& [variable, value] : environment) {
    if (!variable.starts_with(kSettingPrefix)) continue;
    if (const auto added = lines.add(variable, setting_of(variable), value); !added) return added;
  }
  return {};
}

}  // namespace

std::string bitnami_settings_file(const Environment& environment) {
  return value_of(environment, "KAFKA_MOUNTED_CONF_DIR", "/bitnami/kafka/config") + "/server.properties";
}

ConfigMap bitnami_replication_defaults() {
  ConfigMap defaults = single_node_defaults();
  std::erase_if(defaults, [](const auto& setting) {
    return !setting.first.ends_with(".replication.factor") && !setting.first.ends_with(".min.isr");
  });
  return defaults;
}

ConfigResult<std::vector<std::string>> bitnami_users_for_file(Environment environment, const ContainerFiles& files,
                                                              const ConfigMap& keys) {
  const std::string wanted = to_lower(value_of(environment, "KAFKA_KRAFT_BOOTSTRAP_SCRAM_USERS"));
  if (wanted != "true" && wanted != "yes" && wanted != "1") return std::vector<std::string>{};
  if (const auto read = read_file_variables(environment, files, has_bitnami_file_form); !read) return read.error();
  use_current_names(environment);
  return bitnami_scram_users(environment, keys);
}

ConfigResult<EnvironmentSettings> read_bitnami_environment(Environment environment, const ContainerFiles& files,
                                                           bool has_settings_file) {
  EnvironmentSettings settings;
  if (const auto read = read_file_variables(environment, files, has_bitnami_file_form); !read) return read.error();
  use_current_names(environment);
  const std::string cluster_id =
      value_of(environment, "KAFKA_CLUSTER_ID", value_of(environment, "KAFKA_KRAFT_CLUSTER_ID"));
  if (!cluster_id.empty()) settings.cluster_id = cluster_id;
  const std::string controllers = value_of(environment, "KAFKA_INITIAL_CONTROLLERS");
  if (!controllers.empty()) settings.initial_controllers = controllers;
  settings.unused = unused_variables(environment, has_settings_file);
  settings.defaults = {{"log.dir", std::string(kBitnamiDataDirectory)}};
  if (has_settings_file) return settings;

  settings.defaults.merge(bitnami_replication_defaults());
  if (const auto added = add_bitnami_tls(environment, files, settings.lines); !added) return added.error();
  if (const auto added = add_bitnami_sasl(environment, files, settings); !added) return added.error();
  if (const auto added = add_bitnami_settings(environment, settings.lines); !added) return added.error();
  return settings;
}

}  // namespace muir::server
