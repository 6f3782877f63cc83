#include "server/process/inter_node_security.h"

#include <fmt/format.h>

#include "server/config/config_text.h"
#include "server/config/listener_values.h"
#include "server/net/listener_tls.h"

namespace muir::server {
namespace {

// Returns the keys of a Kafka client that logs in as this node does.
ConfigMap login_keys(const BrokerConfig& config, const std::string& listener, const std::string& mechanism) {
  ConfigMap keys{{"sasl.mechanism", mechanism}};
  const auto copy = [&](const std::string& from, const std::string& to) {
    const auto value = listener_value(config, listener, from);
    if (value && !value->empty()) keys[to] = *value;
  };
  copy("sasl.jaas.config", "sasl.jaas.config");
  copy(to_lower(mechanism) + ".sasl.jaas.config", "sasl.jaas.config");
  copy("sasl.kerberos.service.name", "sasl.kerberos.service.name");
  return keys;
}

}  // namespace

NodeRoute route_to_controllers(const BrokerConfig& config, bool needs_others) {
  return {config.controller_listener_names.empty() ? "" : config.controller_listener_names.front(),
          config.value("sasl.mechanism.controller.protocol").value_or("GSSAPI"), needs_others};
}

NodeRoute route_to_brokers(const BrokerConfig& config, bool needs_others) {
  return {config.inter_broker_listener_name, config.value("sasl.mechanism.inter.broker.protocol").value_or("GSSAPI"),
          needs_others && config.is_broker};
}

ConfigResult<std::shared_ptr<const NodeSecurity>> load_inter_node_security(const BrokerConfig& config,
                                                                           const NodeRoute& route) {
  const std::string& name = route.listener;
  const auto known = config.listener_security_protocols.find(name);
  const SecurityProtocol protocol =
      known == config.listener_security_protocols.end() ? SecurityProtocol::PLAINTEXT : known->second;
  NodeSecuritySettings settings;
  settings.has_tls = speaks_tls(protocol);
  if (settings.has_tls) {
    settings.tls = tls_settings(config, {name, protocol, "", 0});
    settings.checks_host = !listener_value(config, name, "ssl.endpoint.identification.algorithm").value_or("").empty();
  }
  if (speaks_sasl(protocol)) {
    auto login =
        read_client_login(login_keys(config, name, route.mechanism), {to_lower(name) + ".KafkaServer", "KafkaServer"});
    if (!login)
      return invalid_config(
          fmt::format("Cannot log in to other nodes on the listener {}: {}", name, login.error().message));
    settings.login = std::move(*login);
  }
  auto security = NodeSecurity::load(settings);
  if (!security)
    return invalid_config(
        fmt::format("Cannot set up TLS for connections to the listener {}: {}", name, security.error().message));
  return std::move(*security);
}

}  // namespace muir::server
