#include "server/config/container/bitnami_listeners.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

using Role = BitnamiListener::Role;

Role role_of(const std::string& name, const Environment& environment) {
  if (name == to_upper(value_of(environment, "KAFKA_CFG_INTER_BROKER_LISTENER_NAME", "INTERNAL")))
    return Role::inter_broker;
  const auto controllers =
      split_list(to_upper(value_of(environment, "KAFKA_CFG_CONTROLLER_LISTENER_NAMES", "CONTROLLER")));
  return std::ranges::find(controllers, name) == controllers.end() ? Role::client : Role::controller;
}

// As Kafka: by the map, or by the name itself.
SecurityProtocol protocol_of(const std::string& name, const ProtocolMap& protocols) {
  const auto mapped = protocols.find(name);
  if (mapped != protocols.end()) return mapped->second;
  return parse_security_protocol(name).value_or(SecurityProtocol::PLAINTEXT);
}

}  // namespace

std::string BitnamiListener::setting(std::string_view key) const {
  return fmt::format("listener.name.{}.{}", to_lower(name), key);
}

std::vector<BitnamiListener> bitnami_listeners(const Environment& environment) {
  constexpr std::string_view kProtocols = "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP";
  const auto parsed = parse_protocol_map(value_of(environment, kProtocols), kProtocols);
  const ProtocolMap protocols = parsed ? *parsed : ProtocolMap{};
  std::vector<BitnamiListener> listeners;
  for (const std::string& endpoint : split_list(value_of(environment, "KAFKA_CFG_LISTENERS"))) {
    const std::string name = to_upper(trim(endpoint.substr(0, endpoint.find("://"))));
    listeners.push_back({name, protocol_of(name, protocols), role_of(name, environment)});
  }
  return listeners;
}

}  // namespace muir::server
