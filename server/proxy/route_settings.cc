#include "server/proxy/route_settings.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/proxy/proxy_keys.h"
#include "server/tenancy/tenant/tenant_settings.h"
#include "server/transport/client_tls.h"
#include "server/transport/tokens/token_login.h"

namespace muir::server {
namespace {

using Routing = BrokerAddresses::Routing;

constexpr std::string_view kUpstream = "upstream.";

ConfigResult<> check_ports(const BrokerAddresses& addresses, std::int32_t first) {
  constexpr std::int32_t kPortMax = std::numeric_limits<std::uint16_t>::max();
  const std::int32_t last = first + static_cast<std::int32_t>(addresses.ids.all().size()) - 1;
  const std::int32_t shift = addresses.advertised_port - addresses.listener_port;
  if (first <= addresses.listener_port && addresses.listener_port <= last)
    return invalid_config(fmt::format("the ports of the brokers, {} to {}, include the listener's own", first, last));
  if (first + shift < 1 || std::max(last, last + shift) > kPortMax)
    return invalid_config(fmt::format("the ports of the brokers, {} to {}, advertised as {} to {}, are not all valid",
                                      first, last, first + shift, last + shift));
  return {};
}

ConfigResult<> check_server_names(const BrokerAddresses& addresses, const Endpoint& listener) {
  if (!speaks_tls(listener.security_protocol)) return invalid_config("muir.proxy.routing=sni needs SSL or SASL_SSL");
  if (addresses.host.find(TenantSettings::kNodeInHost) != std::string::npos) return {};
  return invalid_config("muir.proxy.routing=sni needs a muir.proxy.broker.host with {node}, such as b{node}.example");
}

ConfigResult<> read_addresses(const KeyValues& values, const Endpoint& advertised, RouteSettings& route) {
  if (route.listener.port == 0 || advertised.port == 0)
    return invalid_config("the port cannot be 0, because clients must find it again after a restart");
  auto ids = NodeIds::parse(values.text("node.ids"));
  if (!ids) return ids.error();
  BrokerAddresses& addresses = route.addresses;
  addresses.ids = std::move(*ids);
  addresses.routing = values.text("routing") == "sni" ? Routing::sni : Routing::port;
  addresses.host = to_lower(values.optional_text("broker.host").value_or(advertised.host));
  addresses.listener_port = route.listener.port;
  addresses.advertised_port = advertised.port;
  if (addresses.routing == Routing::sni) return check_server_names(addresses, route.listener);
  const bool is_given = !values.is_null("broker.first.port");
  const std::int32_t first = is_given ? values.int32("broker.first.port") : route.listener.port + 1;
  addresses.first_port = static_cast<std::uint16_t>(first);
  const auto checked = check_ports(addresses, first);
  if (checked) return {};
  return invalid_config(checked.error().message + ": change muir.proxy.broker.first.port or muir.proxy.node.ids");
}

ConfigResult<> read_bootstrap_servers(const KeyValues& values, RouteSettings& route) {
  constexpr std::string_view kKey = "muir.proxy.upstream.bootstrap.servers";
  const auto& entries = values.list("upstream.bootstrap.servers");
  if (entries.empty()) return invalid_config(fmt::format("{} must name a broker of the upstream cluster", kKey));
  const auto servers = parse_bootstrap_servers(entries);
  if (!servers) return invalid_value(kKey, join(entries, ","), "Expected HOST:PORT, separated by commas");
  for (const QuorumAddress& server : *servers) route.bootstrap_servers.push_back({server.host, server.port});
  return {};
}

ConfigResult<> read_security(const ConfigMap& keys, const KeyValues& values, RouteSettings& route) {
  ConfigMap& client = route.security_keys;
  for (const auto& [key, value] : keys)
    if (key.starts_with("upstream.ssl.") || key.starts_with("upstream.sasl.") || key == "upstream.security.protocol")
      client[key.substr(kUpstream.size())] = value;
  const SecurityProtocol protocol = *parse_security_protocol(values.text("upstream.security.protocol"));
  route.security = read_client_tls(client, speaks_tls(protocol));
  route.passes_credentials = values.text("credentials") == "passthrough";
  if (route.passes_credentials && !(speaks_sasl(protocol) && speaks_sasl(route.listener.security_protocol))) {
    return invalid_config(
        "muir.proxy.credentials=passthrough needs SASL_PLAINTEXT or SASL_SSL, for the listener and in "
        "muir.proxy.upstream.security.protocol");
  }
  if (!speaks_sasl(protocol) || (route.passes_credentials && !client.contains("sasl.jaas.config"))) return {};
  auto login = load_client_login(client, {"KafkaClient"});
  if (!login) return invalid_config("in the keys under muir.proxy.upstream: " + login.error().message);
  route.login = std::move(*login);
  return {};
}

}  // namespace

ConfigResult<RouteSettings> RouteSettings::read(const ConfigMap& keys, const Endpoint& listener,
                                                const Endpoint& advertised, bool has_tenants) {
  const KeyValues values = proxy_values(keys);
  RouteSettings route;
  route.listener = listener;
  route.addresses.has_tenants = has_tenants;
  route.writes_proxy_header = values.boolean("upstream.proxy.protocol");
  route.response_bytes_max = static_cast<std::size_t>(values.int32("upstream.response.max.bytes"));
  route.response_timeout = values.milliseconds("upstream.response.timeout.ms");
  route.tenants_topic = values.text("tenants.topic");
  auto read = read_bootstrap_servers(values, route);
  if (read) read = read_addresses(values, advertised, route);
  if (read) read = read_security(keys, values, route);
  if (!read) return invalid_config(fmt::format("Listener {}: {}", listener.listener_name, read.error().message));
  return route;
}

}  // namespace muir::server
