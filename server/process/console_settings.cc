#include "server/process/console_settings.h"

#include <algorithm>

#include "server/client/connection/broker_client.h"
#include "server/config/config_text.h"
#include "server/process/authorizer_of.h"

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

}  // namespace

ConfigResult<ConsoleSettings> read_console_settings(const BrokerConfig& config, const AdminSettings& admin,
                                                    const std::string& cluster_id,
                                                    const std::vector<Endpoint>& listeners) {
  ConsoleSettings settings{.node_id = config.node_id.value,
                           .is_writable = config.value("muir.admin.console.writable") == "true",
                           .bootstrap_servers = plaintext_address(config, listeners),
                           .cluster_id = cluster_id,
                           .authorizer = authorizer_of(config)};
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
