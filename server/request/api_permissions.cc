#include "server/request/api_permissions.h"

#include <algorithm>
#include <functional>

namespace muir::server::api_rows {
namespace {

using enum auth::Operation;
using enum Audience;
using enum RequestEffect;
using Key = wire::ApiKey;

// clang-format off
constexpr auto kRows = std::to_array<ApiRow>({
    // Only transactional records need the permission on the transactional id.
    {Key::PRODUCE, everybody, write, {.transactional_id = WRITE, .topic = WRITE}},
    {Key::FETCH, everybody, read, {.topic = READ, .as_node = CLUSTER_ACTION, .loads_topics = true}},
    {Key::LIST_OFFSETS, everybody, read, {.topic = DESCRIBE}},
    // It can create topics, which needs the permissions of CreateTopics.
    {Key::METADATA, everybody, write, {.topic = DESCRIBE, .loads_topics = true}},
    {Key::OFFSET_COMMIT, everybody, write, {.group = READ, .topic = READ}},
    {Key::OFFSET_FETCH, everybody, read, {.group = DESCRIBE, .topic = DESCRIBE}},
    {Key::FIND_COORDINATOR, everybody, none,
     {.transactional_id = DESCRIBE, .group = DESCRIBE, .as_node = CLUSTER_ACTION}},
    {Key::JOIN_GROUP, everybody, waiting_write, {.group = READ}},
    {Key::HEARTBEAT, everybody, none, {.group = READ}},
    {Key::LEAVE_GROUP, everybody, write, {.group = READ}},
    {Key::SYNC_GROUP, everybody, waiting_write, {.group = READ}},
    {Key::DESCRIBE_GROUPS, everybody, none, {.group = DESCRIBE}},
    {Key::LIST_GROUPS, everybody, none, {.or_cluster = DESCRIBE}},
    {Key::SASL_HANDSHAKE, everybody, none},
    {Key::API_VERSIONS, everybody, none},
    {Key::CREATE_TOPICS, everybody, topic_mutation,
     {.topic = CREATE, .shown_topic = DESCRIBE_CONFIGS, .or_cluster = CREATE}},
    {Key::DELETE_TOPICS, everybody, topic_mutation, {.topic = DELETE, .shown_topic = DESCRIBE, .or_cluster = DELETE}},
    {Key::DELETE_RECORDS, everybody, write, {.topic = DELETE}},
    {Key::INIT_PRODUCER_ID, everybody, write, {.transactional_id = WRITE}},
    {Key::OFFSET_FOR_LEADER_EPOCH, everybody, read,
     {.topic = DESCRIBE, .or_cluster = CLUSTER_ACTION, .loads_topics = true}},
    {Key::ADD_PARTITIONS_TO_TXN, everybody, write,
     {.transactional_id = WRITE, .topic = WRITE, .as_node = CLUSTER_ACTION}},
    {Key::ADD_OFFSETS_TO_TXN, everybody, write, {.transactional_id = WRITE, .group = READ}},
    {Key::END_TXN, everybody, write, {.transactional_id = WRITE}},
    // A tenant can name only its own partitions, where it may abort a hanging transaction.
    {Key::WRITE_TXN_MARKERS, everybody, write, {.cluster = CLUSTER_ACTION, .or_cluster = ALTER}},
    {Key::TXN_OFFSET_COMMIT, everybody, write, {.transactional_id = WRITE, .group = READ, .topic = READ}},
    {Key::DESCRIBE_ACLS, everybody, none, {.cluster = DESCRIBE}},
    {Key::CREATE_ACLS, everybody, metadata_write, {.cluster = ALTER}},
    {Key::DELETE_ACLS, everybody, metadata_write, {.cluster = ALTER}},
    {Key::DESCRIBE_CONFIGS, everybody, none, {.configs = DESCRIBE_CONFIGS}},
    {Key::ALTER_CONFIGS, everybody, metadata_write, {.configs = ALTER_CONFIGS}},
    {Key::ALTER_REPLICA_LOG_DIRS, direct_tenants, write, {.cluster = ALTER}},
    {Key::DESCRIBE_LOG_DIRS, direct_tenants, none, {.cluster = DESCRIBE}},
    {Key::SASL_AUTHENTICATE, everybody, none},
    {Key::CREATE_PARTITIONS, everybody, topic_mutation, {.topic = ALTER}},
    // Behind a proxy, a token would have the rights of the proxy's own principal.
    {Key::CREATE_DELEGATION_TOKEN, direct, write},
    {Key::RENEW_DELEGATION_TOKEN, direct, write},
    {Key::EXPIRE_DELEGATION_TOKEN, direct, write},
    {Key::DESCRIBE_DELEGATION_TOKEN, direct, none},
    {Key::DELETE_GROUPS, everybody, write, {.group = DELETE}},
    {Key::ELECT_LEADERS, everybody, write, {.cluster = ALTER}},
    {Key::INCREMENTAL_ALTER_CONFIGS, everybody, metadata_write, {.configs = ALTER_CONFIGS}},
    {Key::ALTER_PARTITION_REASSIGNMENTS, direct_tenants, write, {.cluster = ALTER}},
    {Key::LIST_PARTITION_REASSIGNMENTS, everybody, none, {.cluster = DESCRIBE}},
    {Key::OFFSET_DELETE, everybody, write, {.group = DELETE, .topic = READ}},
    {Key::DESCRIBE_CLIENT_QUOTAS, everybody, none, {.cluster = DESCRIBE_CONFIGS}},
    {Key::ALTER_CLIENT_QUOTAS, everybody, metadata_write, {.cluster = ALTER_CONFIGS}},
    {Key::DESCRIBE_USER_SCRAM_CREDENTIALS, everybody, none, {.cluster = DESCRIBE}},
    {Key::ALTER_USER_SCRAM_CREDENTIALS, everybody, metadata_write, {.cluster = ALTER}},
    {Key::VOTE, direct, write, {.cluster = CLUSTER_ACTION}},
    {Key::BEGIN_QUORUM_EPOCH, direct, write, {.cluster = CLUSTER_ACTION}},
    {Key::END_QUORUM_EPOCH, direct, write, {.cluster = CLUSTER_ACTION}},
    {Key::DESCRIBE_QUORUM, direct_tenants, none, {.cluster = DESCRIBE}},
    {Key::ALTER_PARTITION, direct, write, {.cluster = CLUSTER_ACTION}},
    {Key::UPDATE_FEATURES, direct_tenants, write, {.cluster = ALTER}},
    {Key::ENVELOPE, direct, write, {.cluster = CLUSTER_ACTION}},
    {Key::FETCH_SNAPSHOT, direct, read, {.cluster = CLUSTER_ACTION}},
    {Key::DESCRIBE_CLUSTER, everybody, none},
    {Key::DESCRIBE_PRODUCERS, everybody, read, {.topic = READ}},
    {Key::BROKER_REGISTRATION, direct, write, {.cluster = CLUSTER_ACTION}},
    {Key::BROKER_HEARTBEAT, direct, write, {.cluster = CLUSTER_ACTION}},
    {Key::UNREGISTER_BROKER, operators, write, {.cluster = ALTER}},
    {Key::DESCRIBE_TRANSACTIONS, everybody, read, {.transactional_id = DESCRIBE, .shown_topic = DESCRIBE}},
    {Key::LIST_TRANSACTIONS, everybody, read},
    {Key::ALLOCATE_PRODUCER_IDS, direct, write, {.cluster = CLUSTER_ACTION}},
    {Key::CONSUMER_GROUP_HEARTBEAT, everybody, write, {.group = READ, .topic = DESCRIBE}},
    {Key::CONSUMER_GROUP_DESCRIBE, everybody, none, {.group = DESCRIBE, .shown_topic = DESCRIBE}},
    {Key::CONTROLLER_REGISTRATION, direct, write, {.cluster = CLUSTER_ACTION}},
    // Behind a proxy, all tenants would share one table of instance ids.
    {Key::GET_TELEMETRY_SUBSCRIPTIONS, direct_tenants, none},
    {Key::PUSH_TELEMETRY, direct_tenants, none},
    {Key::ASSIGN_REPLICAS_TO_DIRS, direct, write, {.cluster = CLUSTER_ACTION}},
    {Key::LIST_CONFIG_RESOURCES, everybody, none, {.cluster = DESCRIBE_CONFIGS}},
    {Key::DESCRIBE_TOPIC_PARTITIONS, everybody, none, {.topic = DESCRIBE, .loads_topics = true}},
    {Key::SHARE_GROUP_HEARTBEAT, everybody, write, {.group = READ, .topic = DESCRIBE}},
    {Key::SHARE_GROUP_DESCRIBE, everybody, none, {.group = DESCRIBE, .shown_topic = DESCRIBE}},
    {Key::SHARE_FETCH, everybody, waiting_write, {.group = READ, .topic = READ}},
    {Key::SHARE_ACKNOWLEDGE, everybody, write, {.group = READ, .topic = READ}},
    {Key::ADD_RAFT_VOTER, operators, write, {.cluster = ALTER}},
    {Key::REMOVE_RAFT_VOTER, operators, write, {.cluster = ALTER}},
    {Key::UPDATE_RAFT_VOTER, direct, write, {.cluster = CLUSTER_ACTION}},
    {Key::INITIALIZE_SHARE_GROUP_STATE, operators, write, {.cluster = CLUSTER_ACTION}},
    {Key::READ_SHARE_GROUP_STATE, operators, write, {.cluster = CLUSTER_ACTION}},
    {Key::WRITE_SHARE_GROUP_STATE, operators, write, {.cluster = CLUSTER_ACTION}},
    {Key::DELETE_SHARE_GROUP_STATE, operators, write, {.cluster = CLUSTER_ACTION}},
    {Key::READ_SHARE_GROUP_STATE_SUMMARY, operators, read, {.cluster = CLUSTER_ACTION}},
    {Key::STREAMS_GROUP_HEARTBEAT, everybody, write, {.group = READ, .topic = DESCRIBE}},
    {Key::STREAMS_GROUP_DESCRIBE, everybody, none, {.group = DESCRIBE, .shown_topic = DESCRIBE}},
    {Key::DESCRIBE_SHARE_GROUP_OFFSETS, everybody, read, {.group = DESCRIBE, .topic = DESCRIBE}},
    {Key::ALTER_SHARE_GROUP_OFFSETS, everybody, write, {.group = READ, .topic = READ}},
    {Key::DELETE_SHARE_GROUP_OFFSETS, everybody, write, {.group = DELETE, .topic = READ}},
    {Key::STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE, everybody, write, {.group = READ}},
    {Key::UNREGISTER_CONTROLLER, operators, write, {.cluster = ALTER}},
});
// clang-format on

static_assert(std::ranges::adjacent_find(kRows, std::greater_equal{}, &ApiRow::api) == kRows.end(),
              "Each API has one row, in the order of the keys");

}  // namespace
}  // namespace muir::server::api_rows

namespace muir::server {

constexpr std::array<ApiRow, 128> kApiRowsByKey = [] {
  std::array<ApiRow, 128> by_key{};
  static_assert(static_cast<std::size_t>(api_rows::kRows.back().api) + 1 < by_key.size());
  for (const ApiRow& row : api_rows::kRows) by_key[static_cast<std::size_t>(row.api)] = row;
  return by_key;
}();

}  // namespace muir::server
