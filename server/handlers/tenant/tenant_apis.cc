#include "server/handlers/tenant/tenant_apis.h"

#include <utility>

#include "server/tenancy/tenant/translation.h"
#include "wire/base/check.h"

namespace muir::server {
namespace {

using enum wire::ApiKey;

// Their ordinary handlers act only on what the request names, or make lists that the translation filters.
constexpr wire::ApiKey kTranslated[] = {
    PRODUCE,
    FETCH,
    LIST_OFFSETS,
    OFFSET_FOR_LEADER_EPOCH,
    DELETE_RECORDS,
    DESCRIBE_PRODUCERS,
    DESCRIBE_TOPIC_PARTITIONS,
    FIND_COORDINATOR,
    JOIN_GROUP,
    SYNC_GROUP,
    HEARTBEAT,
    LEAVE_GROUP,
    DESCRIBE_GROUPS,
    LIST_GROUPS,
    DELETE_GROUPS,
    OFFSET_COMMIT,
    OFFSET_FETCH,
    OFFSET_DELETE,
    INIT_PRODUCER_ID,
    ADD_PARTITIONS_TO_TXN,
    ADD_OFFSETS_TO_TXN,
    END_TXN,
    TXN_OFFSET_COMMIT,
    WRITE_TXN_MARKERS,
    DESCRIBE_TRANSACTIONS,
    LIST_TRANSACTIONS,
    API_VERSIONS,
    SASL_HANDSHAKE,
    SASL_AUTHENTICATE,
    DESCRIBE_CLUSTER,
    LIST_CONFIG_RESOURCES,
    LIST_PARTITION_REASSIGNMENTS,
    CONSUMER_GROUP_HEARTBEAT,
    CONSUMER_GROUP_DESCRIBE,
    SHARE_GROUP_HEARTBEAT,
    SHARE_GROUP_DESCRIBE,
    SHARE_FETCH,
    SHARE_ACKNOWLEDGE,
    DESCRIBE_SHARE_GROUP_OFFSETS,
    ALTER_SHARE_GROUP_OFFSETS,
    DELETE_SHARE_GROUP_OFFSETS,
    STREAMS_GROUP_DESCRIBE,
    STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE,
};

// Their ordinary handlers work on the tenant's own image: RequestContext::access_image(), and forward().
constexpr wire::ApiKey kAboutOwnUsers[] = {
    DESCRIBE_ACLS,
    CREATE_ACLS,
    DELETE_ACLS,
    DESCRIBE_USER_SCRAM_CREDENTIALS,
    ALTER_USER_SCRAM_CREDENTIALS,
    DESCRIBE_CLIENT_QUOTAS,
    ALTER_CLIENT_QUOTAS,
};

// Their ordinary handlers keep the clients of each tenant apart.  A broker serves them only if they are enabled.
constexpr wire::ApiKey kTelemetry[] = {GET_TELEMETRY_SUBSCRIPTIONS, PUSH_TELEMETRY};

constexpr std::int16_t kLastAddPartitionsOfClients = 3;  // Later versions are for brokers.

}  // namespace

ApiTable tenant_apis(const ApiTable& of_operator) {
  std::vector<Api> apis;
  const auto add = [&](wire::ApiKey key) {
    Api& api = apis.emplace_back(*of_operator.find(static_cast<std::int16_t>(key)));
    if (key == ADD_PARTITIONS_TO_TXN) api.version_max = kLastAddPartitionsOfClients;
  };
  for (const wire::ApiKey key : kTranslated) {
    CHECK(is_translatable(key));
    add(key);
  }
  for (const wire::ApiKey key : kAboutOwnUsers) add(key);
  for (const wire::ApiKey key : kTelemetry) {
    if (of_operator.find(static_cast<std::int16_t>(key)) != nullptr) add(key);
  }
  for (const auto& own : {tenant_topic_apis(), tenant_config_apis(), tenant_replica_apis(), tenant_cluster_apis()})
    apis.insert(apis.end(), own.begin(), own.end());
  for (Api& api : apis) api.begin_old = of_operator.find(static_cast<std::int16_t>(api.key))->begin_old;
  return ApiTable(std::move(apis));
}

}  // namespace muir::server
