#include "server/request/api_permissions.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>

namespace muir::server {
namespace {

using enum auth::Operation;

constexpr auto kPermissionRows = std::to_array<ApiPermissions>({
    {.api = wire::ApiKey::PRODUCE, .transactional_id = WRITE},  // Only for transactional records.
    {.api = wire::ApiKey::FETCH, .as_node = CLUSTER_ACTION},
    {.api = wire::ApiKey::OFFSET_COMMIT, .group = READ},
    {.api = wire::ApiKey::OFFSET_FETCH, .group = DESCRIBE},
    {.api = wire::ApiKey::FIND_COORDINATOR, .transactional_id = DESCRIBE, .group = DESCRIBE, .as_node = CLUSTER_ACTION},
    {.api = wire::ApiKey::JOIN_GROUP, .group = READ},
    {.api = wire::ApiKey::HEARTBEAT, .group = READ},
    {.api = wire::ApiKey::LEAVE_GROUP, .group = READ},
    {.api = wire::ApiKey::SYNC_GROUP, .group = READ},
    {.api = wire::ApiKey::DESCRIBE_GROUPS, .group = DESCRIBE},
    {.api = wire::ApiKey::INIT_PRODUCER_ID, .transactional_id = WRITE},  // Only if the request has one.
    {.api = wire::ApiKey::ADD_PARTITIONS_TO_TXN, .transactional_id = WRITE, .as_node = CLUSTER_ACTION},
    {.api = wire::ApiKey::ADD_OFFSETS_TO_TXN, .transactional_id = WRITE, .group = READ},
    {.api = wire::ApiKey::END_TXN, .transactional_id = WRITE},
    {.api = wire::ApiKey::WRITE_TXN_MARKERS, .cluster = CLUSTER_ACTION},  // ALTER is accepted too.
    {.api = wire::ApiKey::TXN_OFFSET_COMMIT, .transactional_id = WRITE, .group = READ},
    {.api = wire::ApiKey::DESCRIBE_ACLS, .cluster = DESCRIBE},
    {.api = wire::ApiKey::CREATE_ACLS, .cluster = ALTER},
    {.api = wire::ApiKey::DELETE_ACLS, .cluster = ALTER},
    {.api = wire::ApiKey::ALTER_REPLICA_LOG_DIRS, .cluster = ALTER},
    {.api = wire::ApiKey::DESCRIBE_LOG_DIRS, .cluster = DESCRIBE},
    {.api = wire::ApiKey::DELETE_GROUPS, .group = DELETE},
    {.api = wire::ApiKey::ELECT_LEADERS, .cluster = ALTER},
    {.api = wire::ApiKey::ALTER_PARTITION_REASSIGNMENTS, .cluster = ALTER},
    {.api = wire::ApiKey::LIST_PARTITION_REASSIGNMENTS, .cluster = DESCRIBE},
    {.api = wire::ApiKey::OFFSET_DELETE, .group = DELETE},
    {.api = wire::ApiKey::DESCRIBE_CLIENT_QUOTAS, .cluster = DESCRIBE_CONFIGS},
    {.api = wire::ApiKey::ALTER_CLIENT_QUOTAS, .cluster = ALTER_CONFIGS},
    {.api = wire::ApiKey::DESCRIBE_USER_SCRAM_CREDENTIALS, .cluster = DESCRIBE},
    {.api = wire::ApiKey::ALTER_USER_SCRAM_CREDENTIALS, .cluster = ALTER},
    {.api = wire::ApiKey::VOTE, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::BEGIN_QUORUM_EPOCH, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::END_QUORUM_EPOCH, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::DESCRIBE_QUORUM, .cluster = DESCRIBE},
    {.api = wire::ApiKey::ALTER_PARTITION, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::UPDATE_FEATURES, .cluster = ALTER},
    {.api = wire::ApiKey::ENVELOPE, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::FETCH_SNAPSHOT, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::BROKER_REGISTRATION, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::BROKER_HEARTBEAT, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::UNREGISTER_BROKER, .cluster = ALTER},
    {.api = wire::ApiKey::DESCRIBE_TRANSACTIONS, .transactional_id = DESCRIBE},
    {.api = wire::ApiKey::ALLOCATE_PRODUCER_IDS, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::CONSUMER_GROUP_HEARTBEAT, .group = READ},
    {.api = wire::ApiKey::CONSUMER_GROUP_DESCRIBE, .group = DESCRIBE},
    {.api = wire::ApiKey::CONTROLLER_REGISTRATION, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::ASSIGN_REPLICAS_TO_DIRS, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::LIST_CONFIG_RESOURCES, .cluster = DESCRIBE_CONFIGS},
    {.api = wire::ApiKey::SHARE_GROUP_HEARTBEAT, .group = READ},
    {.api = wire::ApiKey::SHARE_GROUP_DESCRIBE, .group = DESCRIBE},
    {.api = wire::ApiKey::SHARE_FETCH, .group = READ},
    {.api = wire::ApiKey::SHARE_ACKNOWLEDGE, .group = READ},
    {.api = wire::ApiKey::ADD_RAFT_VOTER, .cluster = ALTER},
    {.api = wire::ApiKey::REMOVE_RAFT_VOTER, .cluster = ALTER},
    {.api = wire::ApiKey::UPDATE_RAFT_VOTER, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::INITIALIZE_SHARE_GROUP_STATE, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::READ_SHARE_GROUP_STATE, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::WRITE_SHARE_GROUP_STATE, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::DELETE_SHARE_GROUP_STATE, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::READ_SHARE_GROUP_STATE_SUMMARY, .cluster = CLUSTER_ACTION},
    {.api = wire::ApiKey::STREAMS_GROUP_HEARTBEAT, .group = READ},
    {.api = wire::ApiKey::STREAMS_GROUP_DESCRIBE, .group = DESCRIBE},
    {.api = wire::ApiKey::DESCRIBE_SHARE_GROUP_OFFSETS, .group = DESCRIBE},
    {.api = wire::ApiKey::ALTER_SHARE_GROUP_OFFSETS, .group = READ},
    {.api = wire::ApiKey::DELETE_SHARE_GROUP_OFFSETS, .group = DELETE},
    {.api = wire::ApiKey::STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE, .group = READ},
    {.api = wire::ApiKey::UNREGISTER_CONTROLLER, .cluster = ALTER},
});

static_assert(std::ranges::adjacent_find(kPermissionRows, std::greater_equal{}, &ApiPermissions::api) ==
                  kPermissionRows.end(),
              "Each API has one row, in the order of the keys");

constexpr auto kPermissionsByKey = [] {
  std::array<ApiPermissions, static_cast<std::size_t>(kPermissionRows.back().api) + 1> by_key{};
  for (std::size_t key = 0; key < by_key.size(); ++key) by_key[key].api = static_cast<wire::ApiKey>(key);
  for (const ApiPermissions& row : kPermissionRows) by_key[static_cast<std::size_t>(row.api)] = row;
  return by_key;
}();

}  // namespace

ApiPermissions permissions_of(wire::ApiKey api) {
  const auto key = static_cast<std::size_t>(api);
  return key < kPermissionsByKey.size() ? kPermissionsByKey[key] : ApiPermissions{.api = api};
}

}  // namespace muir::server
