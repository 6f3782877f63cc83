#include "server/process/admin/console_settings.h"

#include <algorithm>

#include "server/admin/http/request_gate.h"
#include "server/client/connection/broker_client.h"
#include "server/client/schemas/schema_registry.h"
#include "server/config/files/config_text.h"
#include "server/process/start/authorizer_of.h"
#include "server/process/start/version.h"

namespace muir::server {
namespace {

// Returns the address of the first listener that serves the whole cluster to an anonymous client, or an empty string.
std::string plaintext_address(const BrokerConfig& config, const std::vector<Endpoint>& listeners) {
  const auto is_in = [&](std::string_view key, const Endpoint& listener) {
    const std::vector<std::string> names = split_list(to_upper(config.value(key).value_or("")));
    return std::ranges::find(names, listener.listener_name) != names.end();
  };
  for (const Endpoint& listener : listeners) {
    if (listener.security_protocol == SecurityProtocol::PLAINTEXT && !is_in("muir.tenants.listeners", listener) &&
        !is_in("muir.proxy.protocol.listeners", listener))
      return format_address(listener.host, listener.port);
  }
  return "";
}

// All searches together get half of one CPU, after a burst.
constexpr RequestGate::Limits kSearchLimits{.time_per_cpu_time = 2};

// Returns null if no registry is set.
ConfigResult<std::shared_ptr<SchemaRegistry>> read_console_registry(const BrokerConfig& config) {
  const std::string prefix = "muir.admin.console.";
  ConfigMap keys;
  for (const std::string_view key : RegistrySettings::kKeys)
    if (const auto value = config.value(prefix + std::string(key))) keys.emplace(key, *value);
  if (keys["schema.registry.url"].find('@') != std::string::npos) {
    return invalid_config(prefix +
                          "schema.registry.url must not contain credentials, because DescribeConfigs shows it: set " +
                          prefix + "schema.registry.basic.auth.user.info");
  }
  auto settings = RegistrySettings::read(keys);
  if (!settings) return invalid_config(prefix + settings.error().message);
  return settings->urls.empty() ? nullptr : std::make_shared<SchemaRegistry>(std::move(*settings));
}

}  // namespace

ConfigResult<ConsoleSettings> read_console_settings(const BrokerConfig& config, const AdminSettings& admin,
                                                    const std::string& cluster_id,
                                                    const std::vector<Endpoint>& listeners) {
  ConsoleSettings settings{.node_id = config.node_id.value,
                           .version = std::string(kVersion),
                           .commit = std::string(kCommit),
                           .cluster_name = config.value("muir.admin.console.name").value_or(""),
                           .is_writable = config.value("muir.admin.console.writable") == "true",
                           .bootstrap_servers = plaintext_address(config, listeners),
                           .cluster_id = cluster_id,
                           .authorizer = authorizer_of(config)};
  auto registry = read_console_registry(config);
  if (!registry) return registry.error();
  settings.registry = std::move(*registry);
  settings.search_gate = std::make_shared<RequestGate>(kSearchLimits);
  const std::string file = config.value("muir.admin.console.client.config").value_or("");
  if (file.empty()) return settings;
  if (!admin.authenticates()) {
    return invalid_config(
        "muir.admin.console.client.config would give its identity to everybody who reaches muir.admin.listener: set "
        "muir.admin.users.file or muir.admin.principals");
  }
  if (auto read = settings.read_client_file(file); !read)
    return invalid_config("muir.admin.console.client.config: " + read.error().message);
  return settings;
}

}  // namespace muir::server
