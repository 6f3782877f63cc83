#include "server/client/plugins/plugin_client.h"

#include <system_error>

#include <fmt/format.h>

#include "wire/base/stoppable_sleep.h"

namespace muir::server {

ConfigResult<std::unique_ptr<PluginClient>> PluginClient::open(const PluginClientConfig& config) {
  const std::string origin = config.prefix + "*";
  const auto settings = client_config_of(config.keys, origin);
  if (!settings) return invalid_config(settings.error().message);
  auto security = NodeSecurity::load(*settings);
  if (!security) return invalid_config(fmt::format("{}: {}", origin, security.error().message));
  return std::make_unique<PluginClient>(config, std::move(*security));
}

PluginClient::PluginClient(const PluginClientConfig& config, std::shared_ptr<const NodeSecurity> security)
    : bootstrap_servers_(config.keys.at("bootstrap.servers")),
      dialer_(std::move(security), pool_, {config.keys.at("client.id"), kTimeout, kTimeout}) {}

ConfigResult<> PluginClient::start(std::function<void()> work) {
  try {
    thread_ = std::thread(std::move(work));
  } catch (const std::system_error& error) {
    return invalid_config(fmt::format("Cannot start the thread of a plug-in: {}", error.what()));
  }
  return {};
}

void PluginClient::stop() {
  if (!thread_.joinable()) return;
  stop_.request_stop();
  dialer_.interrupt();
  thread_.join();
}

bool PluginClient::pause(Instant::duration time) { return sleep_unless_stopped(time, stop_.get_token()); }

}  // namespace muir::server
