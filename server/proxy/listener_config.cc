#include "server/proxy/listener_config.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/config/authorizer_config.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/key_table.h"
#include "server/config/sasl_checks.h"

namespace muir::server {
namespace {

constexpr std::string_view kProtocolMap = "listener.security.protocol.map";

// A broker needs a listener for other brokers and one for controllers.  These two satisfy its checks.  They are never
// bound or connected to.
constexpr std::string_view kNoBrokers = "MUIR_NO_BROKERS";
constexpr std::string_view kNoControllers = "MUIR_NO_CONTROLLERS";

ConfigResult<ProtocolMap> protocols_of(const ConfigMap& keys) {
  const auto given = keys.find(kProtocolMap);
  const std::string_view text = given == keys.end() ? find_broker_key(kProtocolMap)->default_text : given->second;
  return parse_protocol_map(text, kProtocolMap);
}

// The proxy does not log in the clients of a listener that passes credentials through, so it needs no SASL settings.
std::string without_passed_logins(const ProtocolMap& protocols, const ProxyKeys& keys) {
  std::string text = fmt::format("{}:PLAINTEXT,{}:PLAINTEXT", kNoBrokers, kNoControllers);
  for (auto [name, protocol] : protocols) {
    if (proxy_values(keys.for_listener(name)).text("credentials") == "passthrough")
      protocol = speaks_tls(protocol) ? SecurityProtocol::SSL : SecurityProtocol::PLAINTEXT;
    text += fmt::format(",{}:{}", name, to_text(protocol));
  }
  return text;
}

ConfigMap as_broker(const ProxyKeys& keys, const ProtocolMap& protocols) {
  ConfigMap broker = keys.of_broker;
  for (const char* const key :
       {"broker.id", "controller.quorum.voters", "security.inter.broker.protocol", "metric.reporters"})
    broker.erase(key);
  broker["process.roles"] = "broker";
  broker["node.id"] = "0";
  broker["controller.listener.names"] = kNoControllers;
  broker["controller.quorum.bootstrap.servers"] = "controller.invalid:1";
  broker["inter.broker.listener.name"] = kNoBrokers;
  broker[std::string(kProtocolMap)] = without_passed_logins(protocols, keys);
  for (const char* const key : {"listeners", "advertised.listeners"})
    if (broker.contains(key)) broker[key] += fmt::format(",{}://localhost:0", kNoBrokers);
  return broker;
}

void restore(std::vector<Endpoint>& endpoints, const ProtocolMap& protocols) {
  std::erase_if(endpoints, [&](const Endpoint& endpoint) { return !protocols.contains(endpoint.listener_name); });
  for (Endpoint& endpoint : endpoints) endpoint.security_protocol = protocols.at(endpoint.listener_name);
}

}  // namespace

ConfigResult<BrokerConfig> read_listener_config(const ProxyKeys& keys) {
  const auto listeners = keys.of_broker.find("listeners");
  if (listeners == keys.of_broker.end() || trim(listeners->second).empty())
    return invalid_config("listeners must be set, for example to PLAINTEXT://127.0.0.1:19092");
  if (remote_authorizer_of(keys.of_broker))
    return invalid_config(
        fmt::format("A proxy cannot ask OPA or Keycloak. Set authorizer.class.name={}, or let the upstream cluster "
                    "authorize with muir.proxy.credentials=passthrough",
                    kStandardAuthorizer));
  const auto protocols = protocols_of(keys.of_broker);
  if (!protocols) return protocols.error();
  // Checked here too, so that the message does not quote what as_broker() adds.
  if (const auto parsed = parse_endpoints(split_list(trim(listeners->second)), *protocols, true); !parsed)
    return parsed.error();
  auto config = BrokerConfig::load(as_broker(keys, *protocols));
  if (!config) return config.error();
  if (auto claims = check_token_claims(*config); !claims) return claims.error();
  restore(config->listeners, *protocols);
  restore(config->broker_listeners, *protocols);
  restore(config->advertised_broker_listeners, *protocols);
  config->inter_broker_listener_name.clear();
  return config;
}

}  // namespace muir::server
