#include "server/proxy/proxy_apis.h"

#include <algorithm>

#include "server/proxy/forwarded_login.h"
#include "server/proxy/forwarded_request.h"
#include "server/proxy/forwarded_versions.h"
#include "server/tenant/translation.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using enum wire::ApiKey;

// An API that a later release of Kafka adds stays closed to tenants until it is listed here.
// clang-format off
constexpr wire::ApiKey kApisOfTenants[] = {
    API_VERSIONS, SASL_HANDSHAKE, SASL_AUTHENTICATE, METADATA, DESCRIBE_CLUSTER, FIND_COORDINATOR,
    // Records
    PRODUCE, FETCH, LIST_OFFSETS, OFFSET_FOR_LEADER_EPOCH, DELETE_RECORDS, DESCRIBE_PRODUCERS,
    // Topics, and the configuration of topics and groups
    CREATE_TOPICS, DELETE_TOPICS, CREATE_PARTITIONS, DESCRIBE_TOPIC_PARTITIONS, LIST_PARTITION_REASSIGNMENTS,
    DESCRIBE_CONFIGS, ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS, LIST_CONFIG_RESOURCES,
    // Groups
    JOIN_GROUP, SYNC_GROUP, HEARTBEAT, LEAVE_GROUP, OFFSET_COMMIT, OFFSET_FETCH, OFFSET_DELETE, DESCRIBE_GROUPS,
    LIST_GROUPS, DELETE_GROUPS, CONSUMER_GROUP_HEARTBEAT, CONSUMER_GROUP_DESCRIBE,
    SHARE_GROUP_HEARTBEAT, SHARE_GROUP_DESCRIBE, SHARE_FETCH, SHARE_ACKNOWLEDGE, DESCRIBE_SHARE_GROUP_OFFSETS,
    ALTER_SHARE_GROUP_OFFSETS, DELETE_SHARE_GROUP_OFFSETS,
    STREAMS_GROUP_HEARTBEAT, STREAMS_GROUP_DESCRIBE, STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE,
    // Transactions
    INIT_PRODUCER_ID, ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN, TXN_OFFSET_COMMIT, END_TXN, DESCRIBE_TRANSACTIONS,
    LIST_TRANSACTIONS,
};
// clang-format on

Api api_of(const wire::MessageTable& request) {
  Api api{.key = static_cast<wire::ApiKey>(request.api_key),
          .version_min = request.versions.min,
          .version_max = request.versions.max,
          .listeners = Listeners::broker,
          .begin = begin_forwarding};
  if (api.key == API_VERSIONS) api.begin = begin_api_versions;
  if (api.key == SASL_HANDSHAKE || api.key == SASL_AUTHENTICATE) api.begin = begin_login;
  api.before_authentication = api.begin != begin_forwarding;
  return api;
}

}  // namespace

std::vector<Api> proxy_apis() {
  std::vector<Api> apis;
  for (const wire::MessageTable* table : wire::all_messages()) {
    const bool is_of_brokers = (table->listeners & wire::kBrokerListener) != 0;
    if (table->type == wire::MessageType::request && is_of_brokers) apis.push_back(api_of(*table));
  }
  return apis;
}

std::vector<Api> proxy_apis_of_tenants() {
  std::vector<Api> apis = proxy_apis();
  std::erase_if(apis, [](const Api& api) {
    return std::ranges::find(kApisOfTenants, api.key) == std::end(kApisOfTenants) || !is_translatable(api.key);
  });
  return apis;
}

}  // namespace muir::server
