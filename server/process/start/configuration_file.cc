#include "server/process/start/configuration_file.h"

#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_providers.h"
#include "server/config/files/login_config_file.h"
#include "server/config/keys/key_suggestion.h"
#include "server/config/keys/key_table.h"
#include "server/config/listeners/sasl_listener.h"
#include "server/config/protection.h"
#include "server/process/start/start_refusals.h"
#include "server/runtime/http/url_fetch.h"

namespace muir::server {
namespace {

// Returns Kafka's error message, followed by what to do.
ConfigError missing_roles(const std::string& file, const ConfigMap& keys) {
  std::string what = "set it; for a single node, set it to broker,controller";
  if (keys.empty())
    what = "there are no settings in it";
  else if (keys.contains("zookeeper.connect"))
    what =
        "these are the settings of a broker with ZooKeeper, which Kafka 4.0 removed. Migrate its cluster to KRaft with "
        "Kafka 3.9, or copy it with `muir link`; "
        "for a new cluster set process.roles=broker,controller, node.id, a CONTROLLER among the listeners, "
        "controller.listener.names=CONTROLLER and controller.quorum.bootstrap.servers";
  return invalid_config(
      fmt::format("Missing required configuration \"process.roles\" which has no default value. {}: {}", file, what));
}

// A misspelt key is often why other settings do not fit.  The warning about it comes only after a successful load.
ConfigError with_misspelt_keys(ConfigError error, const ConfigMap& keys) {
  for (const auto& [name, value] : keys) {
    if (find_broker_key(name) != nullptr || error.message.find(name + " ") != std::string::npos) continue;
    if (const std::string suggestion = suggest_broker_key(name); !suggestion.empty())
      error.message +=
          fmt::format("{} The key {} is unknown{}.", error.message.ends_with('.') ? "" : ".", name, suggestion);
  }
  return error;
}

// Warns at the start about files with keys of a token issuer that cannot be read.  Logins read them when they need
// them, so that a missing file may still be added.
void warn_of_missing_keys(const BrokerConfig& config, std::vector<std::string>& warnings) {
  constexpr std::size_t kKeySetBytesMax = 8 << 20;
  for (const auto& [listener, sasl] : config.sasl_of_listener) {
    if (!sasl->oauth || !sasl->oauth->jwks_url.starts_with("file:")) continue;
    const auto keys = fetch_url(sasl->oauth->jwks_url, kKeySetBytesMax, std::chrono::seconds(5));
    if (!keys)
      warnings.push_back(fmt::format("Listener {} accepts no OAUTHBEARER tokens until their keys can be read: {}",
                                     listener, keys.error()));
  }
}

LoadedConfiguration loaded_from(BrokerConfig config, ContainerSettings read) {
  return {std::move(config),
          std::move(read.given.warnings),
          std::move(read.variables),
          std::move(read.origin),
          {std::move(read.cluster_id), std::move(read.add_scram), std::move(read.initial_controllers),
           std::move(read.default_cluster_id), read.has_default_quorum}};
}

}  // namespace

ConfigResult<ContainerSettings> read_settings(const ConfigurationSource& source) {
  if (source.env_config)
    return read_container_settings(*source.env_config, process_environment(), process_files(), source.file,
                                   source.overrides);
  if (source.file) {
    auto given = read_settings_file(*source.file, source.overrides);
    if (!given) return given.error();
    return ContainerSettings{.given = std::move(*given)};
  }
  auto keys = with_overrides(BrokerConfig::embedded_default(), source.overrides);
  if (!keys) return keys.error();
  if (auto resolved = resolve_variables(*keys, process_sources()); !resolved) return resolved.error();
  return ContainerSettings{.given = {std::move(*keys), {}}, .has_default_quorum = !overrides_quorum(source.overrides)};
}

std::vector<std::string> LoadedConfiguration::warnings() const {
  std::vector<std::string> all = file_warnings;
  for (const std::string& warning : config.warnings()) all.push_back(variables.name_variables(warning));
  return all;
}

ConfigResult<LoadedConfiguration> load_configuration(const ConfigurationSource& source) {
  auto read = read_settings(source);
  if (!read) return read.error();
  GivenSettings& given = read->given;
  if (!given.keys.contains("process.roles"))
    return with_misspelt_keys(missing_roles(source.file.value_or("The environment (KAFKA_PROCESS_ROLES)"), given.keys),
                              given.keys);
  auto config = BrokerConfig::load(given.keys);
  if (!config)
    return with_misspelt_keys({config.error().kind, read->variables.name_variables(config.error().message)},
                              given.keys);
  if (auto trusted = check_jvm_trust_store(*config); !trusted) return trusted.error();
  std::error_code ignored;
  const std::string& metadata = config->metadata_log_dir;
  if (std::filesystem::exists(metadata, ignored) && !std::filesystem::is_directory(metadata, ignored))
    return invalid_config(fmt::format("The log directory {} is a file and not a directory", metadata));
  if (!config->sasl_of_listener.empty() && !LoginConfigFile::of_process().warning().empty())
    given.warnings.push_back(LoginConfigFile::of_process().warning());
  warn_of_missing_keys(*config, given.warnings);
  return loaded_from(std::move(*config), std::move(*read));
}

ConfigResult<LoadedConfiguration> load_configuration_without_listeners(const ConfigurationSource& source) {
  auto whole = load_configuration(source);
  if (whole) return whole;
  auto read = read_settings(source);
  if (!read) return whole;
  ConfigMap& keys = read->given.keys;
  std::erase_if(keys, [](const auto& entry) {
    return entry.first.find("sasl.") != std::string::npos || !check_protection({entry});
  });
  keys["sasl.enabled.mechanisms"] = keys["sasl.mechanism.inter.broker.protocol"] =
      "SCRAM-SHA-512";  // It needs no file.
  auto config = BrokerConfig::load(std::move(keys));
  if (!config) return whole;
  read->given.warnings.push_back("The node would not start in this environment: " + whole.error().message);
  return loaded_from(std::move(*config), std::move(*read));
}

int fail(const std::string& why) {
  fmt::print(stderr, "muir: {}\n", why);
  return 1;
}

void print_warnings(const std::vector<std::string>& warnings) {
  for (const std::string& warning : warnings) fmt::print(stderr, "muir: warning: {}\n", warning);
}

}  // namespace muir::server
