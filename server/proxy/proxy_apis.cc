#include "server/proxy/proxy_apis.h"

#include "server/proxy/access/api_check.h"
#include "server/proxy/forwarded_login.h"
#include "server/proxy/forwarded_request.h"
#include "server/proxy/forwarded_versions.h"
#include "wire/codec/version_codec.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using enum wire::ApiKey;

Api api_of(const wire::MessageTable& request) {
  Api api{.key = static_cast<wire::ApiKey>(request.api_key),
          .version_min = wire::versions_with_removed(request).min,
          .version_max = request.versions.max,
          .listeners = Listeners::broker,
          .begin = begin_forwarding};
  if (api.key == API_VERSIONS) api.begin = begin_api_versions;
  if (api.key == SASL_HANDSHAKE || api.key == SASL_AUTHENTICATE) api.begin = begin_login;
  api.before_authentication = is_part_of_login(api.key);
  return api;
}

}  // namespace

std::vector<Api> proxy_apis(ProxyClients clients) {
  std::vector<Api> apis;
  for (const wire::MessageTable* table : wire::all_messages()) {
    const bool is_of_brokers = (table->listeners & wire::kBrokerListener) != 0;
    if (table->type == wire::MessageType::request && is_of_brokers) apis.push_back(api_of(*table));
  }
  if (clients == ProxyClients::unchecked) return apis;
  const bool has_tenant = clients == ProxyClients::of_tenants;
  std::erase_if(apis, [has_tenant](const Api& api) { return !ApiCheck::is_offered(api.key, has_tenant); });
  return apis;
}

}  // namespace muir::server
