#include "server/process/admin/tenant_door.h"

#include <algorithm>
#include <map>

#include "server/config/listeners/sasl_listener.h"
#include "server/metadata/image/metadata_image.h"
#include "server/net/server.h"
#include "server/proxy/proxy_services.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "server/tenancy/tenant/tenant_security.h"

namespace muir::server {
namespace {

using ClientAuth = auth::TlsSettings::ClientAuth;

constexpr std::string_view kHasNoAddress =
    "The users of this cluster exist at no address of this node: it needs a listener, or server.names and a listener "
    "with TLS";
constexpr std::string_view kNeedsCertificate = "The Kafka listener of this cluster requires a client certificate";
constexpr std::string_view kHasNoPasswords = "The Kafka listener of this cluster does not accept its passwords";
constexpr std::string_view kIsOutside = "The address is not in the networks of this cluster";
constexpr std::string_view kAddressIsUnknown =
    "This cluster restricts addresses, and a proxy hides that of the client: the operator has to list the proxy in "
    "muir.admin.reverse.proxies, and the proxy has to set X-Forwarded-For";

struct DoorListener {
  SecurityProtocol protocol{};
  NetServer::SaslListener sasl;
};
using DoorListeners = std::map<std::string, DoorListener>;

Task<void> read_door_listeners(const MetricSources& sources, DoorListeners& listeners) {
  sources.net.visit_listeners([&](const Endpoint& endpoint, const NetServer::SaslListener& sasl) {
    if (sources.services.tenants->has_listener(endpoint.listener_name))
      listeners.try_emplace(endpoint.listener_name, DoorListener{endpoint.security_protocol, sasl});
  });
  co_return;
}

// The same rule as in TlsCredentials::install().
ClientAuth client_auth_at(const Services& services, const Tenant& tenant, const std::string& name, bool has_sasl) {
  const TenantSecurity* const security = tenant.settings().security.get();
  if (security != nullptr && !security->authorities_digest().empty()) {
    const auto own = security->keys().find("ssl.client.auth");
    if (own != security->keys().end()) return own->second == "required" ? ClientAuth::required : ClientAuth::requested;
    if (!has_sasl) return ClientAuth::required;
  }
  const auto context = services.get<CurrentTls>().get()->of(name);
  return context ? context->settings().client_auth : ClientAuth::required;
}

bool passes_credentials(const Services& services, const std::string& listener) {
  if (!services.has<ProxyServices>()) return false;
  const Routes& routes = services.get<ProxyServices>().of_this_shard().routes;
  const auto found = routes.find(listener);
  return found == routes.end() || found->second->settings.passes_credentials;
}

// Returns the mechanisms with which a password alone is sufficient, or why there are none.
BasicResult<PasswordMechanisms, std::string_view> mechanisms_at(const Services& services, const Tenant& tenant,
                                                                const DoorListeners::value_type& listener,
                                                                bool is_own) {
  const auto& [name, kind] = listener;
  const bool has_sasl = speaks_sasl(kind.protocol);
  const ClientAuth certificates =
      speaks_tls(kind.protocol) ? client_auth_at(services, tenant, name, has_sasl) : ClientAuth::none;
  if (certificates == ClientAuth::required) return kNeedsCertificate;
  // A listener that authenticates nobody demands nothing.
  if (!has_sasl && is_own && certificates == ClientAuth::none) return PasswordMechanisms().set();
  PasswordMechanisms offered;
  if (kind.sasl != nullptr && !passes_credentials(services, name)) {
    for (std::size_t i = 0; i < offered.size(); ++i)
      offered[i] =
          kind.sasl->find("PLAIN") != nullptr || kind.sasl->find(to_text(auth::kScramMechanisms[i])) != nullptr;
  }
  if (offered.none()) return kHasNoPasswords;
  return offered;
}

// The users of a tenant exist at its own listeners, and at its host names on the shared ones.
Task<void> examine_door(const Services& services, const DoorListeners& listeners, std::string_view name,
                        TenantDoor& door) {
  const TenantSet* const tenants = services.tenants->current();
  door.are_tenants_loaded = tenants != nullptr;
  if (tenants != nullptr) door.tenant = tenants->find(name);
  if (!door.tenant) co_return;
  door.obstacle = kHasNoAddress;
  for (const bool is_own : {true, false}) {
    for (const auto& listener : listeners) {
      const auto owner = tenants->by_address(listener.first, "").tenant;
      const bool has_name = speaks_tls(listener.second.protocol) && !door.tenant->settings().server_names.empty();
      if (is_own ? owner != door.tenant : owner != nullptr || !has_name) continue;
      const auto offered = mechanisms_at(services, *door.tenant, listener, is_own);
      if (!offered && door.obstacle != kNeedsCertificate) door.obstacle = offered.error();
      if (!offered) continue;
      door.mechanisms |= *offered;
      if (door.listener.empty()) door.listener = listener.first;
    }
  }
}

bool restricts_addresses(const Tenant& tenant) {
  const TenantSecurity* const security = tenant.settings().security.get();
  if (security != nullptr && security->keys().contains("networks")) return true;
  if (!tenant.authorizer().is_configured()) return false;
  for (const auto& [id, acl] : tenant.access()->acls.all())
    if (acl->host != auth::kEverything) return true;
  return false;
}

}  // namespace

TenantDoor TenantDoor::find(const MetricSources& sources, std::string_view tenant_name) {
  Shard& first = *sources.services.shards.front();
  DoorListeners listeners;
  sources.run_on(sources.net.listener_shard() != nullptr ? *sources.net.listener_shard() : first,
                 [&] { return read_door_listeners(sources, listeners); });
  TenantDoor door;
  sources.run_on(first, [&] { return examine_door(sources.services, listeners, tenant_name, door); });
  return door;
}

std::string_view TenantDoor::refusal_of(const std::string& peer, bool is_peer_the_client) const {
  if (mechanisms.none()) return obstacle;
  if (!is_peer_the_client && restricts_addresses(*tenant)) return kAddressIsUnknown;
  const TenantSecurity* const security = tenant->settings().security.get();
  return security == nullptr || security->allows_address(peer) ? "" : kIsOutside;
}

}  // namespace muir::server
