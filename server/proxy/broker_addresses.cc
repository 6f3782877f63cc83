#include "server/proxy/broker_addresses.h"

#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {
namespace {

constexpr std::string_view kNode = TenantSettings::kNodeInHost;

// Returns the number that `name` has in the place of `{node}`, or nothing if it does not match the pattern.
std::optional<std::int32_t> number_in(std::string_view name, std::string_view pattern) {
  const std::size_t at = pattern.find(kNode);
  if (at == std::string_view::npos || !name.starts_with(pattern.substr(0, at))) return std::nullopt;
  name.remove_prefix(at);
  const std::string_view end = pattern.substr(at + kNode.size());
  if (!name.ends_with(end)) return std::nullopt;
  name.remove_suffix(end.size());
  return parse_plain_number(name);
}

std::optional<NodeId> node_with(const NodeIds& ids, std::int32_t number) {
  const auto id = ids.numbers().node_id_of(number);
  return id ? std::optional(NodeId{*id}) : std::nullopt;
}

}  // namespace

std::optional<NodeAddress> BrokerAddresses::advertised(NodeId node) const {
  const auto number = ids.numbers().number_of(node.value);
  const bool needs_number = routing == Routing::port || has_tenants;
  if (node.value < 0 || (needs_number && !number)) return std::nullopt;
  NodeAddress address{host_of_node(host, has_tenants ? *number : node.value), advertised_port};
  if (routing == Routing::port)
    address.port = static_cast<std::uint16_t>(first_port + *number - 1 + advertised_port - listener_port);
  return address;
}

std::optional<NodeId> BrokerAddresses::node_at(std::uint16_t port, std::string_view server_name,
                                               std::string_view tenant_host) const {
  if (routing == Routing::port) return port == listener_port ? kNoNode : node_with(ids, port - first_port + 1);
  if (port != listener_port) return std::nullopt;
  auto number = number_in(server_name, tenant_host);
  if (!number) number = number_in(server_name, host);
  if (!number) return kNoNode;
  return has_tenants ? node_with(ids, *number) : NodeId{*number};
}

std::vector<std::uint16_t> BrokerAddresses::ports() const {
  std::vector<std::uint16_t> all{listener_port};
  if (routing == Routing::sni) return all;
  for (std::size_t i = 0; i < ids.all().size(); ++i) all.push_back(static_cast<std::uint16_t>(first_port + i));
  return all;
}

}  // namespace muir::server
