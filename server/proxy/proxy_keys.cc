#include "server/proxy/proxy_keys.h"

#include <algorithm>
#include <initializer_list>
#include <iterator>
#include <span>
#include <vector>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/metadata/state/internal_topics.h"
#include "server/transport/tokens/token_keys.h"
#include "wire/base/check.h"
#include "wire/base/closest_name.h"
#include "wire/base/kept_texts.h"

namespace muir::server {
namespace {

using enum ConfigType;
using enum Importance;

constexpr std::string_view kProxy = "muir.proxy.";
constexpr std::string_view kListener = "listener.";
constexpr std::string_view kProxyProtocol = "muir.proxy.protocol.";  // A broker has these keys too.

// The first kWholeProxyKeys cannot be set for one listener.
constexpr std::size_t kWholeProxyKeys = 3;
constexpr ConfigKey kKeys[] = {
    {"node.ids", STRING, "0-9", any_value(), HIGH},
    {"queued.response.max.bytes", LONG, kNull, at_least(1 << 20), LOW},
    {"reload.interval.ms", INT, "1000", at_least(0), LOW},

    {"broker.first.port", INT, kNull, between(1, 65535), MEDIUM},
    {"broker.host", STRING, kNull, rule(Rule::Kind::non_empty_string), MEDIUM},
    {"credentials", STRING, "replace", one_of("replace,passthrough"), HIGH},
    {"id", STRING, kNull, rule(Rule::Kind::non_empty_string), LOW},
    {"link.name", STRING, "", any_value(), MEDIUM},
    {"link.required", BOOLEAN, "true", any_value(), LOW},
    {"routing", STRING, "port", one_of("port,sni"), HIGH},
    {"tenants.topic", STRING, kProxyTenantsTopic, any_value(), LOW},
    {"upstream.bootstrap.servers", LIST, "", any_value(), HIGH},
    {"upstream.proxy.protocol", BOOLEAN, "false", any_value(), LOW},
    {"upstream.response.max.bytes", INT, "134217728", at_least(1024), LOW},
    {"upstream.response.timeout.ms", INT, "3600000", at_least(1), LOW},
    {"upstream.sasl.jaas.config", PASSWORD, kNull, any_value(), MEDIUM},
    {"upstream.sasl.kerberos.service.name", STRING, kNull, any_value(), MEDIUM},
    {"upstream.sasl.mechanism", STRING, kNull, any_value(), MEDIUM},
    {"upstream.security.protocol", STRING, "PLAINTEXT", one_of_ignoring_case("PLAINTEXT,SSL,SASL_PLAINTEXT,SASL_SSL"),
     HIGH},
    {"upstream.ssl.endpoint.identification.algorithm", STRING, "https", any_value(), MEDIUM},
    {"upstream.ssl.key.password", PASSWORD, kNull, any_value(), MEDIUM},
    {"upstream.ssl.keystore.certificate.chain", PASSWORD, kNull, any_value(), MEDIUM},
    {"upstream.ssl.keystore.key", PASSWORD, kNull, any_value(), MEDIUM},
    {"upstream.ssl.keystore.location", STRING, kNull, any_value(), MEDIUM},
    {"upstream.ssl.keystore.password", PASSWORD, kNull, any_value(), MEDIUM},
    {"upstream.ssl.keystore.type", STRING, kNull, any_value(), MEDIUM},
    {"upstream.ssl.truststore.certificates", PASSWORD, kNull, any_value(), MEDIUM},
    {"upstream.ssl.truststore.location", STRING, kNull, any_value(), MEDIUM},
    {"upstream.ssl.truststore.password", PASSWORD, kNull, any_value(), MEDIUM},
    {"upstream.ssl.truststore.type", STRING, kNull, any_value(), MEDIUM},
};

bool begins_with_any(std::string_view key, std::initializer_list<std::string_view> beginnings) {
  return std::ranges::any_of(beginnings, [key](std::string_view beginning) { return key.starts_with(beginning); });
}

// The keys under these prefixes are the same as those under `upstream.`.
constexpr std::string_view kLinkedClusters[] = {"destination.", "link.destination.", "link.upstream."};

ConfigError unknown_key(std::string_view full_name, std::string_view name) {
  std::vector<std::string_view> names;
  std::ranges::transform(kKeys, std::back_inserter(names), &ConfigKey::name);
  KeptTexts texts;
  for (const ConfigKey& key : kKeys) {
    if (!key.name.starts_with("upstream.")) continue;
    for (const std::string_view prefix : kLinkedClusters)
      names.push_back(texts.keep(fmt::format("{}{}", prefix, key.name.substr(key.name.find('.') + 1))));
  }
  const auto closest = closest_name(name, names);
  const std::string_view beginning = full_name.substr(0, full_name.size() - name.size());
  return invalid_config(fmt::format("Unknown configuration {}{}: the proxy has no such key", full_name,
                                    closest ? fmt::format(" (did you mean {}{}?)", beginning, *closest) : ""));
}

// Returns null if there is no such key.
const ConfigKey* find_proxy_key(std::string_view name) {
  for (const std::string_view prefix : kLinkedClusters)
    if (name.starts_with(prefix)) return find_proxy_key(fmt::format("upstream.{}", name.substr(prefix.size())));
  if (const auto* const own = std::ranges::find(kKeys, name, &ConfigKey::name); own != std::end(kKeys)) return own;
  return name.starts_with("upstream.") ? find_login_key(name.substr(name.find('.') + 1)) : nullptr;
}

// `name` is the end of `full_name`.
ConfigResult<> check(std::string_view full_name, std::string_view name, std::string_view value, bool is_of_listener) {
  const bool is_of_whole_proxy = std::ranges::find(kKeys, name, &ConfigKey::name) < kKeys + kWholeProxyKeys;
  if (is_of_listener && (is_access_rule(name) || is_of_whole_proxy))
    return invalid_config(fmt::format("{} cannot be set for one listener: use {}{}", full_name, kProxy, name));
  const ConfigKey* const found = find_proxy_key(name);
  if (found == nullptr) return unknown_key(full_name, name);
  ConfigKey key = *found;
  key.name = full_name;
  const auto parsed = parse_value(key, value);
  if (!parsed) return parsed.error();
  return {};
}

bool can_be_reloaded(std::string_view key) {
  if (key.starts_with(kProxyProtocol) || key == "muir.proxy.queued.response.max.bytes") return false;
  return !is_used_by_proxy(key) ||
         begins_with_any(key, {kProxy, "muir.tenant.", "advertised.listeners", "ssl.", "sasl.", "listener.name.",
                               "max.connection", "connections.max.reauth.ms", "config.providers", "super.users",
                               "allow.everyone.if.no.acl.found", "muir.ssl.crl.location"});
}

}  // namespace

bool is_access_rule(std::string_view key) { return begins_with_any(key, {"acl.", "scram.", "quota."}); }

bool is_used_by_proxy(std::string_view key) {
  return begins_with_any(key, {"muir.", "listener", "advertised.listeners", "ssl.", "sasl.", "authorizer.class.name",
                               "super.users", "allow.everyone.if.no.acl.found", "principal.builder.class",
                               "max.connection", "connection", "socket.", "queued.", "quota.", "config.providers"});
}

ConfigResult<ProxyKeys> ProxyKeys::sort(const ConfigMap& file) {
  ProxyKeys keys;
  for (const auto& [full_name, value] : file) {
    if (full_name.starts_with("muir.tenant.")) continue;
    if (full_name.starts_with("muir.topic."))
      return invalid_config(full_name + " is a rule of controllers. In a proxy, use muir.tenant.NAME.topic.*");
    if (full_name == "client.quota.callback.class" && !trim(value).empty())
      return invalid_config(full_name + " is not supported in a proxy: use muir.proxy.quota.*");
    if (!full_name.starts_with(kProxy) || full_name.starts_with(kProxyProtocol)) {
      keys.of_broker[full_name] = value;
      continue;
    }
    std::string_view name = std::string_view(full_name).substr(kProxy.size());
    if (is_access_rule(name)) {
      keys.access[std::string(name)] = value;
      continue;
    }
    ConfigMap* place = &keys.general;
    const std::size_t dot = name.find('.', kListener.size());
    if (name.starts_with(kListener) && dot != std::string_view::npos) {
      place = &keys.of_listener[to_upper(name.substr(kListener.size(), dot - kListener.size()))];
      name.remove_prefix(dot + 1);
    }
    if (const auto checked = check(full_name, name, value, place != &keys.general); !checked) return checked.error();
    (*place)[std::string(name)] = trim(value);
  }
  return keys;
}

ConfigMap ProxyKeys::for_listener(std::string_view name) const {
  const auto own = of_listener.find(name);
  ConfigMap keys = own == of_listener.end() ? ConfigMap() : own->second;
  keys.insert(general.begin(), general.end());
  return keys;
}

KeyValues proxy_values(const ConfigMap& keys) {
  auto values = KeyValues::parse(kKeys, keys);
  CHECK(values.has_value());
  return std::move(*values);
}

std::string first_change_that_needs_restart(const ConfigMap& before, const ConfigMap& after) {
  std::vector<std::pair<std::string, std::string>> changes;
  std::ranges::set_symmetric_difference(before, after, std::back_inserter(changes));
  const auto found = std::ranges::find_if(changes, [](const auto& change) { return !can_be_reloaded(change.first); });
  return found == changes.end() ? std::string() : found->first;
}

}  // namespace muir::server
