#include "server/process/migration/listener_check.h"

#include <cstring>
#include <fstream>

#include <fmt/format.h>
#include <ifaddrs.h>
#include <netinet/in.h>

#include "server/broker/tenants/tenant_change.h"
#include "server/config/encryption_settings.h"
#include "server/config/files/config_text.h"
#include "server/config/listeners/sasl_listener.h"
#include "server/config/sasl_checks.h"
#include "server/net/listener_tls.h"
#include "server/process/admin/admin_listener.h"
#include "server/process/start/connection_limits.h"
#include "server/process/start/inter_node_security.h"
#include "server/process/start/start_refusals.h"
#include "server/runtime/host_lookup.h"

namespace muir::server::migration {
namespace {

constexpr const char* kStoreRemedy =
    "Make the store readable for Muir's user, and check its passwords. Convert a store that is not JKS, JCEKS, PKCS12 "
    "or "
    "PEM with `keytool -importkeystore`, and change ssl.keystore.type and ssl.truststore.type.";

// Returns the bytes of an IPv4 or IPv6 address.
std::string bytes_of(const sockaddr* address) {
  if (address->sa_family == AF_INET)
    return {reinterpret_cast<const char*>(&reinterpret_cast<const sockaddr_in*>(address)->sin_addr), sizeof(in_addr)};
  if (address->sa_family != AF_INET6) return {};
  return {reinterpret_cast<const char*>(&reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr), sizeof(in6_addr)};
}

// Returns false only if this machine certainly cannot bind the address.
bool may_bind(const sockaddr_storage& address) {
  const std::string bytes = bytes_of(reinterpret_cast<const sockaddr*>(&address));
  const bool is_ipv4 = address.ss_family == AF_INET;
  if (bytes.find_first_not_of('\0') == std::string::npos || (is_ipv4 && bytes[0] == IN_LOOPBACKNET)) return true;
  if (std::ifstream(fmt::format("/proc/sys/net/ipv{}/ip_nonlocal_bind", is_ipv4 ? 4 : 6)).get() == '1') return true;
  ifaddrs* interfaces = nullptr;
  if (::getifaddrs(&interfaces) != 0) return true;
  bool is_own = false;
  for (const ifaddrs* one = interfaces; one != nullptr; one = one->ifa_next)
    is_own = is_own || (one->ifa_addr != nullptr && bytes_of(one->ifa_addr) == bytes);
  ::freeifaddrs(interfaces);
  return is_own;
}

ConfigResult<> check_host(const Endpoint& listener) {
  if (listener.host.empty()) return {};
  const auto addresses = addresses_of(listener.host);
  if (!addresses.empty() && may_bind(addresses.front())) return {};
  return invalid_config(
      fmt::format("Cannot listen on {}://{}:{}: {}", listener.listener_name, listener.host, listener.port,
                  addresses.empty() ? "the host does not resolve" : "this machine has no such address"));
}

void check_listener(const BrokerConfig& whole, const Endpoint& listener, Findings& findings) {
  const std::string& name = listener.listener_name;
  BrokerConfig config = whole;
  config.listeners = {listener};
  std::erase_if(config.sasl_of_listener, [&](const auto& entry) { return entry.first != name; });
  const std::string subject = "listener " + name;
  const auto tls = ListenerTls::load(config, system_clock());
  bool works = findings.require(tls, subject, kStoreRemedy);
  works &= findings.require(check_jvm_trust_store(config), subject, "Name the same file in ssl.truststore.location.");
  works &= findings.require(check_keytabs(config), subject, "Make the keytab readable for Muir's user.");
  works &= findings.require(check_host(listener), subject, "Run this check on the node's own machine or container.");
  if (tls && tls->of(name) && tls->of(name)->has_empty_trust_store()) {
    findings.add({Level::needs_change, subject, "Its trust store has no trusted certificate, or lacks its password.",
                  "Set ssl.truststore.password."});
  }
  const std::string prefix = fmt::format("listener.name.{}.", to_lower(name));
  const auto is_refused = [&](const Finding& finding) {
    return finding.level == Level::stops_start && finding.subject.starts_with(prefix);
  };
  if (!works || std::ranges::any_of(findings.all(), is_refused)) return;
  std::string text = fmt::format("Port {}, {}", listener.port, tls->of(name) ? "TLS, its stores open" : "no TLS");
  if (const auto sasl = config.sasl_of_listener.find(name); sasl != config.sasl_of_listener.end())
    text += ", logins with " + join(sasl->second->enabled, " or ");
  findings.add({Level::works, subject, text + "."});
}

void check_route(const BrokerConfig& config, const NodeRoute& route, const std::string& key, Findings& findings) {
  const auto security = load_inter_node_security(config, route);
  if (security) return;
  findings.add(
      {route.is_needed ? Level::stops_start : Level::needs_change, key, security.error().message,
       "Nodes of Muir connect to each other with PLAIN, SCRAM, GSSAPI, OAUTHBEARER or certificates. Give the "
       "listener readable stores, and the node's own credentials in its sasl.jaas.config or in the JAAS file."});
}

}  // namespace

void check_listeners(const UsableSettings& settings, bool needs_others, Findings& findings) {
  const BrokerConfig& config = settings.config;
  for (const Endpoint& listener : config.listeners) check_listener(config, listener, findings);
  check_route(config, route_to_controllers(config, needs_others), "sasl.mechanism.controller.protocol", findings);
  NodeRoute to_brokers = route_to_brokers(config, needs_others);
  to_brokers.mechanism = settings.inter_broker_mechanism;
  if (config.is_broker) check_route(config, to_brokers, "sasl.mechanism.inter.broker.protocol", findings);

  ConnectionLimitsReader limits;
  limits.limits_of(config);
  if (!limits.unknown_hosts().empty()) {
    findings.add({Level::stops_start, "max.connections.per.ip.overrides",
                  "These hosts do not resolve: " + join(limits.unknown_hosts(), ", "), "Remove them from the key."});
  }
  constexpr const char* kCorrectIt = "Correct the keys as the message says.";
  findings.require(AdminListener::check_settings(config), "muir.admin.listener", kCorrectIt);
  if (!config.is_broker) return;
  findings.require(configured_tenants(config), "muir.tenant", kCorrectIt);
  findings.require(EncryptionSettings::from(config), "muir.encryption", kCorrectIt);
}

}  // namespace muir::server::migration
