#include "server/proxy/proxy_settings.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/keys/key_table.h"
#include "server/config/machine/memory_share.h"
#include "server/proxy/access/access_rules.h"
#include "server/proxy/listener_config.h"
#include "server/proxy/listener_link.h"
#include "server/proxy/proxy_keys.h"
#include "server/runtime/host_lookup.h"
#include "server/tenancy/tenant/tenant_security.h"

namespace muir::server {
namespace {

bool contains(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

bool has_acls(const ConfigMap& rules) {
  return std::ranges::any_of(rules, [](const auto& rule) { return rule.first.starts_with("acl."); });
}

ConfigResult<> check_is_listener(const BrokerConfig& config, std::string_view name, std::string_view key) {
  if (std::ranges::find(config.listeners, name, &Endpoint::listener_name) != config.listeners.end()) return {};
  return invalid_config(fmt::format("{} names the listener {}, which is not in listeners", key, name));
}

Endpoint advertised_for(const BrokerConfig& config, const Endpoint& listener) {
  const auto& all = config.advertised_broker_listeners;
  const auto found = std::ranges::find(all, listener.listener_name, &Endpoint::listener_name);
  Endpoint advertised = found == all.end() ? listener : *found;
  if (advertised.host.empty() || advertised.host == "0.0.0.0") advertised.host = canonical_host_name();
  return advertised;
}

// Each listener registers by itself, so two that follow one link need different ids.
ConfigResult<> read_links(const ProxyKeys& keys, ProxySettings& settings) {
  std::set<std::pair<std::string, std::string>> registrations;
  bool has_destination = false;
  for (RouteSettings& route : settings.routes) {
    const ConfigMap own = keys.for_listener(route.listener.listener_name);
    has_destination = has_destination || own.contains("destination.bootstrap.servers");
    if (!own.contains("link.name")) continue;
    const auto link = ListenerLink::read(own, route, advertised_for(*settings.config, route.listener));
    if (!link) return link.error();
    if (*link && !registrations.emplace((*link)->name, (*link)->proxy_id).second)
      (*link)->proxy_id += fmt::format(":{}", route.listener.port);
    route.link = *link;
  }
  if (!has_destination || !registrations.empty()) return {};
  return invalid_config("muir.proxy.destination.* has no effect without muir.proxy.link.name; set that key");
}

ConfigResult<> read_routes(const ProxyKeys& keys, ProxySettings& settings) {
  const BrokerConfig& config = *settings.config;
  for (const auto& [name, own] : keys.of_listener)
    if (auto known = check_is_listener(config, name, "A key under muir.proxy.listener"); !known) return known;
  settings.tenant_listeners = tenant_listeners(config);
  for (const std::string& name : settings.tenant_listeners)
    if (auto known = check_is_listener(config, name, "muir.tenants.listeners"); !known) return known;
  for (const Endpoint& listener : config.listeners) {
    const std::string& name = listener.listener_name;
    auto route = RouteSettings::read(keys.for_listener(name), listener, advertised_for(config, listener),
                                     contains(settings.tenant_listeners, name));
    if (!route) return route.error();
    settings.routes.push_back(std::move(*route));
  }
  return {};
}

ConfigResult<TenantSettings> read_tenant_settings(std::string_view name, ConfigMap keys,
                                                  const ProxySettings::OfTenant* before) {
  keys.erase(std::string(ProxySettings::kAdoptKey));
  auto settings = TenantSettings::parse(name, keys);
  if (!settings || settings->security == nullptr) return settings;
  const auto old = before != nullptr ? before->tenant->settings().security : nullptr;
  if (old != nullptr && old->keys() == settings->security->keys()) {
    settings->security = old;  // It has the loaded certificates and issuer keys.
  } else if (auto checked = settings->security->check(); !checked) {
    return checked.error();
  }
  return settings;
}

// Sets `next.tenant`.  Takes the costly parts that have not changed from `before`, which is null for a new tenant.
ConfigResult<> read_tenant(std::string_view name, const ProxySettings::OfTenant* before,
                           const std::shared_ptr<const NodeNumbers>& nodes, ProxySettings::OfTenant& next) {
  auto settings = read_tenant_settings(name, next.keys, before);
  if (!settings) return settings.error();
  if (settings->is_open_by_default() && settings->state != TenantState::deleting) {
    if (has_acls(next.rules)) return invalid_config("its ACLs are only enforced if it has super.users; set that key");
    const TenantSettings* const old = before != nullptr ? &before->tenant->settings() : nullptr;
    if (old != nullptr && old->enforces_acls() && old->state != TenantState::deleting)
      return invalid_config(std::string(kAclsWouldEnd));
  }
  if (has_acls(next.rules) && settings->acls_enable == false)
    return invalid_config("its ACLs are not enforced with acls.enable=false; remove them or that key");
  Tenant::Parts parts{.settings = std::move(*settings), .nodes = nodes};
  parts.usage = before != nullptr ? before->tenant->usage() : std::make_shared<TenantUsage>();
  if (before != nullptr && before->rules == next.rules) {
    parts.access = before->tenant->access();
  } else {
    auto access = read_access_rules(next.rules);
    if (!access) return access.error();
    parts.access = std::make_shared<const MetadataImage>(std::move(*access));
  }
  next.tenant = std::make_shared<const Tenant>(std::move(parts));
  return {};
}

ConfigResult<> check_tenant_addresses(const TenantSettings& tenant, const ProxySettings& settings) {
  if (settings.tenant_listeners.empty()) return invalid_config("no listener has tenants; set muir.tenants.listeners");
  for (const std::string& listener : tenant.listeners)
    if (!contains(settings.tenant_listeners, listener))
      return invalid_config(fmt::format("its listener {} is not in muir.tenants.listeners", listener));
  const std::string& host = tenant.advertised_host;
  if (host.empty() || host.find(TenantSettings::kNodeInHost) != std::string::npos) return {};
  for (const RouteSettings& route : settings.routes) {
    const bool serves_it = tenant.listeners.empty() ? route.addresses.has_tenants
                                                    : contains(tenant.listeners, route.listener.listener_name);
    if (serves_it && route.addresses.routing == BrokerAddresses::Routing::sni)
      return invalid_config("its advertised.host needs {node}, because muir.proxy.routing is sni");
  }
  return {};
}

ConfigResult<> read_tenants(ProxySettings& settings, const ProxySettings* before) {
  const auto nodes = std::make_shared<const NodeNumbers>(settings.node_ids.numbers());
  const bool has_same_nodes = before != nullptr && std::ranges::equal(before->node_ids.all(), settings.node_ids.all());
  for (const auto& [name, keys] : tenant_keys_in(settings.file)) {
    ProxySettings::OfTenant& next = settings.tenants[name];
    for (const auto& [key, value] : keys) (is_access_rule(key) ? next.rules : next.keys)[key] = value;
    const auto* const old = before != nullptr && before->tenants.contains(name) ? &before->tenants.at(name) : nullptr;
    if (has_same_nodes && old != nullptr && old->keys == next.keys && old->rules == next.rules)
      next.tenant = old->tenant;
    ConfigResult<> checked = next.tenant ? ConfigResult<>() : read_tenant(name, old, nodes, next);
    if (checked) checked = check_tenant_addresses(next.tenant->settings(), settings);
    if (!checked) return invalid_config(fmt::format("Tenant {}: {}", name, checked.error().message));
    if (auto enforceable = check_enforceable_in_proxy(next.tenant->settings()); !enforceable) return enforceable;
  }
  return {};
}

// Returns why a listener cannot pass credentials through, or an empty text.
std::string_view needs_principal(const RouteSettings& route, const ProxySettings& settings) {
  if (settings.config->has_standard_authorizer) return "it cannot enforce ACLs; remove authorizer.class.name";
  if (!route.addresses.has_tenants) return {};
  const auto owner = std::ranges::find_if(settings.tenants, [&route](const auto& entry) {
    return contains(entry.second.tenant->settings().listeners, route.listener.listener_name);
  });
  if (owner == settings.tenants.end())
    return "it cannot choose a tenant by principal; name the listener in muir.tenant.NAME.listeners";
  const TenantSettings& tenant = owner->second.tenant->settings();
  const bool has_other_logins = tenant.listeners.size() > 1 || !tenant.server_names.empty();
  if (!has_other_logins &&
      (tenant.limits.logins_per_second || (tenant.security && tenant.security->issuer() != nullptr)))
    return "it cannot enforce the max.logins.per.second or sasl.oauthbearer.* of a tenant; remove these keys";
  return tenant.enforces_acls() ? "it cannot enforce the ACLs of a tenant; remove its super.users" : "";
}

ConfigResult<> check_passthrough(const ProxySettings& settings) {
  for (const RouteSettings& route : settings.routes) {
    const std::string_view why = route.passes_credentials ? needs_principal(route, settings) : "";
    if (why.empty()) continue;
    return invalid_config(
        fmt::format("Listener {}: with muir.proxy.credentials=passthrough the proxy does not know the principal, so {}",
                    route.listener.listener_name, why));
  }
  return {};
}

ConfigResult<> read_access(const ProxyKeys& keys, ProxySettings& settings, const ProxySettings* before) {
  if (has_acls(keys.access) && !settings.config->has_standard_authorizer)
    return invalid_config(
        "The ACLs in muir.proxy.acl.* are only enforced with "
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer; set that key");
  settings.rules = keys.access;
  if (before != nullptr && before->rules == settings.rules) {
    settings.access = before->access;
    return {};
  }
  auto access = read_access_rules(keys.access);
  if (!access) return invalid_config("muir.proxy." + access.error().message);
  settings.access = std::make_shared<const MetadataImage>(std::move(*access));
  return {};
}

void warn_of_unused_keys(const ProxyKeys& keys, std::vector<std::string>& warnings) {
  std::vector<std::string> unused;
  for (const auto& [key, value] : keys.of_broker)
    if (!is_used_by_proxy(key) && find_broker_key(key) != nullptr) unused.push_back(key);
  if (!unused.empty()) warnings.push_back("Configuration keys without effect in a proxy: " + join(unused, ", "));
}

}  // namespace

ConfigResult<ProxySettings> ProxySettings::read(const ConfigMap& file, const ProxySettings* before) {
  const auto keys = ProxyKeys::sort(file);
  if (!keys) return keys.error();
  auto config = read_listener_config(*keys);
  if (!config) return config.error();
  const KeyValues values = proxy_values(keys->general);
  auto ids = NodeIds::parse(values.text("node.ids"));
  if (!ids) return ids.error();

  ProxySettings settings;
  settings.file = file;
  settings.warnings = config->warnings();
  warn_of_unused_keys(*keys, settings.warnings);
  settings.config = std::make_shared<const BrokerConfig>(std::move(*config));
  settings.node_ids = std::move(*ids);
  settings.reload_interval = values.milliseconds("reload.interval.ms");
  const bool has_limit = !values.is_null("queued.response.max.bytes");
  settings.queued_response_bytes_max =
      has_limit ? values.int64("queued.response.max.bytes") : held_response_bytes_max_by_default();
  auto read = read_routes(*keys, settings);
  if (read) read = read_links(*keys, settings);
  if (read) read = read_access(*keys, settings, before);
  if (read) read = read_tenants(settings, before);
  if (read) read = check_passthrough(settings);
  if (!read) return read.error();
  return settings;
}

}  // namespace muir::server
