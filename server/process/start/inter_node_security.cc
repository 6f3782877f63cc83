#include "server/process/start/inter_node_security.h"

#include <algorithm>

#include <fmt/format.h>

#include "auth/sasl/sasl_client.h"
#include "server/config/dynamic_config.h"
#include "server/config/files/config_text.h"
#include "server/config/listener_values.h"
#include "server/config/listeners/listener_keys.h"
#include "server/net/listener_tls.h"
#include "server/runtime/log.h"
#include "server/transport/tokens/token_keys.h"
#include "server/transport/tokens/token_login.h"

namespace muir::server {
namespace {

// These keys name files and URLs, so only the operator's file counts, and no dynamic setting.
ConfigMap token_keys_of_node(const BrokerConfig& config, const std::string& listener) {
  const ListenerKeys given(config.given(), listener);
  ConfigMap keys{{"sasl.mechanism", "OAUTHBEARER"}};
  const auto copy = [&](std::string_view key) {
    if (const std::string* value = given.find("OAUTHBEARER", key)) keys.emplace(key, trim(*value));
  };
  copy("sasl.jaas.config");
  for (const ConfigKey& key : token_login_keys()) copy(key.name);
  return keys;
}

// Returns the keys of a Kafka client that logs in as this node does.
ConfigMap login_keys(const BrokerConfig& config, const std::string& listener, const std::string& mechanism) {
  if (mechanism == "OAUTHBEARER") return token_keys_of_node(config, listener);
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

SecurityProtocol protocol_of(const BrokerConfig& config, const NodeRoute& route) {
  const auto known = config.listener_security_protocols.find(route.listener);
  return known == config.listener_security_protocols.end() ? SecurityProtocol::PLAINTEXT : known->second;
}

ConfigError cannot_log_in(const NodeRoute& route, const std::string& why) {
  return invalid_config(fmt::format("Cannot log in to other nodes on the listener {}: {}", route.listener, why));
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

std::optional<BrokerConfig> with_dynamic_login(const BrokerConfig& file, const BrokerConfig& dynamic) {
  constexpr std::string_view kKeys[] = {"sasl.mechanism.inter.broker.protocol", "sasl.enabled.mechanisms",
                                        "sasl.jaas.config", "sasl.kerberos.service.name",
                                        "ssl.endpoint.identification.algorithm"};
  ConfigMap keys = dynamic.this_broker();
  std::erase_if(keys, [&](const auto& entry) {
    return std::ranges::none_of(kKeys, [&](std::string_view key) { return entry.first.ends_with(key); }) ||
           !check_login_variables(dynamic, entry.first, entry.second);
  });
  if (keys.empty()) return std::nullopt;
  auto config = file.would_be({}, std::move(keys));
  if (!config) return std::nullopt;
  const NodeRoute route = route_to_brokers(*config, true);
  // Its options name files and URLs, which no client may choose (CVE-2025-27817).
  if (route.mechanism == "OAUTHBEARER") return std::nullopt;
  const auto usable = load_inter_node_security(*config, route);
  if (usable) return std::move(*config);
  log_warn("Ignored the dynamic settings for connections to other brokers", field("why", usable.error().message));
  return std::nullopt;
}

ConfigResult<> check_sasl_plugin(const BrokerConfig& config, const NodeRoute& route) {
  if (!speaks_sasl(protocol_of(config, route))) return {};
  if (const auto missing = auth::missing_plugin(route.mechanism)) return cannot_log_in(route, *missing);
  return {};
}

ConfigResult<std::shared_ptr<const NodeSecurity>> load_inter_node_security(const BrokerConfig& config,
                                                                           const NodeRoute& route) {
  const std::string& name = route.listener;
  const SecurityProtocol protocol = protocol_of(config, route);
  NodeSecuritySettings settings;
  settings.has_tls = speaks_tls(protocol);
  if (settings.has_tls) {
    settings.tls = client_tls_settings(config, name);
    settings.checks_host = !listener_value(config, name, "ssl.endpoint.identification.algorithm").value_or("").empty();
  }
  if (speaks_sasl(protocol)) {
    auto login =
        load_client_login(login_keys(config, name, route.mechanism), {to_lower(name) + ".KafkaServer", "KafkaServer"});
    if (!login) return cannot_log_in(route, login.error().message);
    if (auto plugin = check_sasl_plugin(config, route); !plugin) return plugin.error();
    settings.login = std::move(*login);
  }
  auto security = NodeSecurity::load(settings);
  if (!security) return cannot_set_up_client(name, security.error());
  return std::move(*security);
}

}  // namespace muir::server
