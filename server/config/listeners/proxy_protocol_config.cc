#include "server/config/listeners/proxy_protocol_config.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/keys/key_table.h"
#include "server/config/keys/key_values.h"

namespace muir::server {
namespace {

constexpr std::string_view kListeners = "muir.proxy.protocol.listeners";
constexpr std::string_view kTrustedNetworks = "muir.proxy.protocol.trusted.networks";

}  // namespace

ConfigResult<ProxyProtocolConfig> ProxyProtocolConfig::read(const ConfigMap& keys,
                                                            const std::vector<Endpoint>& endpoints) {
  const auto values = KeyValues::parse(muir_keys(), keys);
  if (!values) return values.error();
  ProxyProtocolConfig config;
  config.timeout = values->milliseconds("muir.proxy.protocol.timeout.ms");
  for (const std::string& name : values->list(kListeners)) {
    if (std::ranges::find(endpoints, to_upper(name), &Endpoint::listener_name) == endpoints.end())
      return invalid_config(fmt::format("{} names {}, which is not in listeners", kListeners, name));
    config.listeners.insert(to_upper(name));
  }
  for (const std::string& text : values->list(kTrustedNetworks)) {
    const auto network = IpNetwork::parse(text);
    if (!network) {
      return invalid_config(fmt::format("{} has '{}', which is neither an IP address nor a network such as 10.0.0.0/8",
                                        kTrustedNetworks, text));
    }
    config.trusted_networks.push_back(*network);
  }
  if (!config.listeners.empty() && config.trusted_networks.empty())
    return invalid_config(fmt::format("{} is empty, so nobody could connect to {}", kTrustedNetworks, kListeners));
  return config;
}

bool ProxyProtocolConfig::trusts(std::string_view host) const {
  const auto address = parse_ip_address(host);
  return address && std::ranges::any_of(trusted_networks, [&](const IpNetwork& one) { return one.contains(*address); });
}

}  // namespace muir::server
