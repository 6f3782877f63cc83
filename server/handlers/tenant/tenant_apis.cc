#include "server/handlers/tenant/tenant_apis.h"

#include <algorithm>
#include <utility>

namespace muir::server {

ApiTable tenant_apis(const ApiTable& of_operator) {
  constexpr std::int16_t kLastAddPartitionsOfClients = 3;  // Later versions are for brokers.
  std::vector<Api> own;
  for (const auto& some : {tenant_topic_apis(), tenant_config_apis(), tenant_replica_apis(), tenant_cluster_apis()})
    own.insert(own.end(), some.begin(), some.end());
  std::vector<Api> apis;
  for (const Api& ordinary : of_operator.all()) {
    if (api_row(ordinary.key).audience < Audience::direct_tenants) continue;
    const auto found = std::ranges::find(own, ordinary.key, &Api::key);
    Api& api = apis.emplace_back(found == own.end() ? ordinary : *found);
    api.begin_old = ordinary.begin_old;
    if (api.key == wire::ApiKey::ADD_PARTITIONS_TO_TXN) api.version_max = kLastAddPartitionsOfClients;
  }
  return ApiTable(std::move(apis));
}

}  // namespace muir::server
