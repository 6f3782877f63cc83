#include "server/cli/commands/check_health.h"

#include <algorithm>
#include <chrono>

#include <signal.h>

#include "server/client/connection/broker_client.h"
#include "server/client/connection/tls_greeting.h"
#include "server/config/container/container_files.h"
#include "server/config/reconfiguration.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kTimeout{5};

bool is_plaintext(const Endpoint& listener) { return !speaks_tls(listener.security_protocol); }

// Returns an address at which this machine can reach one of its own listeners.
std::string address_of(const Endpoint& listener) {
  const bool is_every_interface = listener.host.empty() || listener.host == "0.0.0.0" || listener.host == "::";
  return format_address(is_every_interface ? "127.0.0.1" : listener.host, listener.port);
}

ClientResult<> check_listener(const Endpoint& listener) {
  if (!is_plaintext(listener)) return greet_over_tls(address_of(listener), kTimeout);
  const auto client = BrokerClient::connect(address_of(listener));
  return client ? ClientResult<>() : client.error();
}

// A start script may export variables that a container's health check does not get.  The scripts in docker/scripts
// therefore write the complete settings to a file.
ConfigResult<LoadedConfiguration> load_checked_configuration(ConfigurationSource source) {
  constexpr const char* kWrittenSettings = "/etc/kafka/kafka.properties";
  auto loaded = load_configuration(source);
  if (loaded || !source.env_config || source.file || !process_files().exists(kWrittenSettings)) return loaded;
  source.env_config.reset();
  source.file = kWrittenSettings;
  return load_configuration(source);
}

}  // namespace

int check_health(const ConfigurationSource& source) {
  const auto loaded = load_checked_configuration(source);
  if (!loaded) return fail(loaded.error().message);
  const auto& listeners = loaded->config.listeners;
  const auto plaintext_listener = std::ranges::find_if(listeners, is_plaintext);
  ::signal(SIGPIPE, SIG_IGN);
  const Endpoint& chosen = plaintext_listener == listeners.end() ? listeners.front() : *plaintext_listener;
  auto responded = check_listener(chosen);
  // Dynamic settings may have removed it.  Only a broker has such a listener.
  if (!responded && !is_fixed_listener(loaded->config, chosen.listener_name)) {
    responded = check_listener(
        *std::ranges::find(listeners, loaded->config.inter_broker_listener_name, &Endpoint::listener_name));
  }
  return responded ? 0 : fail(responded.error().message);
}

}  // namespace muir::server
