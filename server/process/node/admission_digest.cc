#include "server/process/node/admission_digest.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "auth/sasl/digest.h"
#include "server/config/listeners/proxy_protocol_config.h"
#include "server/config/listeners/sasl_listener.h"
#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {
namespace {

constexpr std::array<std::string_view, 3> kLoginKeyParts{"sasl.", "connections.max.reauth.ms", "delegation.token."};
constexpr std::string_view kTrustedNetworks = "muir.proxy.protocol.trusted.networks";

bool is_login_key(std::string_view key) {
  return std::ranges::any_of(kLoginKeyParts, [key](std::string_view part) { return key.find(part) != key.npos; });
}

template <class Range, class Value>
bool contains(const Range& range, const Value& value) {
  return std::ranges::find(range, value) != range.end();
}

}  // namespace

std::string admission_digest(const BrokerConfig& config, const std::string& cluster_id, const Endpoint& listener) {
  std::string text;
  const auto add = [&text](std::string_view key, std::string_view value) {
    text += fmt::format("{}:{}{}:{}", key.size(), key, value.size(), value);
  };
  const std::string& name = listener.listener_name;
  add("cluster", cluster_id);
  if (contains(config.controller_listeners, listener)) add("controller", "");
  if (contains(tenant_listeners(config), name)) add("tenants", "");
  const auto proxy_protocol = ProxyProtocolConfig::read(config.given(), config.listeners);
  if (proxy_protocol && proxy_protocol->listeners.contains(name)) {
    const auto networks = config.given().find(kTrustedNetworks);
    add("proxied", networks == config.given().end() ? "" : networks->second);
  }
  if (const auto sasl = config.sasl_of_listener.find(name); sasl != config.sasl_of_listener.end()) {
    for (const auto& [key, value] : config.given())
      if (is_login_key(key)) add(key, value);
    for (const auto& [user, password] : sasl->second->plain_users) add("user_" + user, password);
  }
  return std::string(as_text(auth::hash(auth::Digest::sha_256, as_bytes(text))));
}

}  // namespace muir::server
