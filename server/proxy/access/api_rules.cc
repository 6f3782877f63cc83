#include "server/proxy/access/api_rules.h"

#include <algorithm>

#include "server/proxy/access/special_checks.h"

namespace muir::server {
namespace {

using enum auth::Operation;
using auth::ResourceType;
using Key = wire::ApiKey;

constexpr Audience kOperators = Audience::operators;
constexpr Wording kOfError = Wording::of_error, kPermission = Wording::permission;

// clang-format off
constexpr ApiRule kRules[] = {
    {.api = Key::PRODUCE, .topic = WRITE, .form = {.unset = {"base_offset"}}, .make_check = produce_check},
    {.api = Key::FETCH, .topic = READ, .form = {ErrorPlace::results, {"high_watermark"}}, .make_check = fetch_check},
    {.api = Key::LIST_OFFSETS, .topic = DESCRIBE},
    {.api = Key::METADATA, .make_check = metadata_check},
    {.api = Key::OFFSET_COMMIT, .topic = READ, .order = DeniedOrder::first},
    {.api = Key::OFFSET_FETCH, .topic = DESCRIBE, .listed = ResourceType::TOPIC,
     .forwards_empty = true, .form = {.unset = {"committed_offset"}}, .make_check = group_offsets_check},
    {.api = Key::FIND_COORDINATOR, .form = {.unset = {"node_id", "port"}}, .make_check = find_coordinator_check},
    {.api = Key::JOIN_GROUP},
    {.api = Key::HEARTBEAT},
    {.api = Key::LEAVE_GROUP},
    {.api = Key::SYNC_GROUP},
    {.api = Key::DESCRIBE_GROUPS},
    {.api = Key::LIST_GROUPS, .or_cluster = DESCRIBE, .listed = ResourceType::GROUP},
    {.api = Key::SASL_HANDSHAKE},
    {.api = Key::API_VERSIONS},
    {.api = Key::CREATE_TOPICS, .topic = CREATE, .or_cluster = CREATE, .make_check = create_topics_check},
    {.api = Key::DELETE_TOPICS, .topic = DELETE, .or_cluster = DELETE, .wording = kOfError,
     .make_check = delete_topics_check},
    {.api = Key::DELETE_RECORDS, .topic = DELETE, .form = {.unset = {"low_watermark"}}},
    {.api = Key::INIT_PRODUCER_ID, .form = {.unset = {"producer_epoch"}}, .make_check = init_producer_id_check},
    {.api = Key::OFFSET_FOR_LEADER_EPOCH, .topic = DESCRIBE, .or_cluster = CLUSTER_ACTION},
    {.api = Key::ADD_PARTITIONS_TO_TXN, .topic = WRITE, .make_check = add_partitions_to_txn_check},
    {.api = Key::ADD_OFFSETS_TO_TXN},
    {.api = Key::END_TXN, .make_check = end_txn_check},
    {.api = Key::WRITE_TXN_MARKERS, .make_check = write_txn_markers_check},
    {.api = Key::TXN_OFFSET_COMMIT, .topic = READ, .order = DeniedOrder::first, .make_check = txn_offset_commit_check},
    {.api = Key::DESCRIBE_ACLS, .make_check = describe_rules_check},
    {.api = Key::CREATE_ACLS, .wording = kPermission, .make_check = alter_rules_check},
    {.api = Key::DELETE_ACLS, .wording = kPermission, .make_check = alter_rules_check},
    {.api = Key::DESCRIBE_CONFIGS, .topic = DESCRIBE_CONFIGS, .wording = kOfError, .make_check = configs_check},
    {.api = Key::ALTER_CONFIGS, .topic = ALTER_CONFIGS, .wording = kOfError, .order = DeniedOrder::as_requested,
     .make_check = configs_check},
    {.api = Key::ALTER_REPLICA_LOG_DIRS, .audience = kOperators, .form = {ErrorPlace::top_only},
     .make_check = alter_replica_log_dirs_check},
    {.api = Key::DESCRIBE_LOG_DIRS, .audience = kOperators, .form = {ErrorPlace::top_only}},
    {.api = Key::SASL_AUTHENTICATE},
    {.api = Key::CREATE_PARTITIONS, .topic = ALTER, .make_check = create_partitions_check},
    // A token would have the rights of the proxy's own principal.
    {.api = Key::CREATE_DELEGATION_TOKEN, .audience = Audience::nobody},
    {.api = Key::RENEW_DELEGATION_TOKEN, .audience = Audience::nobody},
    {.api = Key::EXPIRE_DELEGATION_TOKEN, .audience = Audience::nobody},
    {.api = Key::DESCRIBE_DELEGATION_TOKEN, .audience = Audience::nobody},
    {.api = Key::DELETE_GROUPS},
    {.api = Key::ELECT_LEADERS, .wording = kPermission, .form = {ErrorPlace::everywhere},
     .make_check = elect_leaders_check},
    {.api = Key::INCREMENTAL_ALTER_CONFIGS, .topic = ALTER_CONFIGS, .wording = kOfError,
     .order = DeniedOrder::as_requested, .make_check = configs_check},
    {.api = Key::ALTER_PARTITION_REASSIGNMENTS, .audience = kOperators, .wording = kPermission,
     .form = {ErrorPlace::everywhere}},
    {.api = Key::LIST_PARTITION_REASSIGNMENTS, .wording = kPermission, .form = {ErrorPlace::everywhere}},
    {.api = Key::OFFSET_DELETE, .topic = READ, .forwards_empty = true},
    {.api = Key::DESCRIBE_CLIENT_QUOTAS, .make_check = describe_rules_check},
    {.api = Key::ALTER_CLIENT_QUOTAS, .wording = kOfError, .make_check = alter_rules_check},
    {.api = Key::DESCRIBE_USER_SCRAM_CREDENTIALS, .make_check = describe_rules_check},
    {.api = Key::ALTER_USER_SCRAM_CREDENTIALS, .wording = kOfError, .make_check = alter_rules_check},
    {.api = Key::DESCRIBE_QUORUM, .audience = kOperators},
    {.api = Key::UPDATE_FEATURES, .audience = kOperators, .wording = kPermission},
    {.api = Key::DESCRIBE_CLUSTER},
    {.api = Key::DESCRIBE_PRODUCERS, .topic = READ, .wording = kOfError},
    {.api = Key::UNREGISTER_BROKER, .audience = kOperators, .wording = kPermission},
    {.api = Key::DESCRIBE_TRANSACTIONS, .listed = ResourceType::TOPIC, .order = DeniedOrder::as_requested, .make_check = transaction_listing_check},
    {.api = Key::LIST_TRANSACTIONS, .listed = ResourceType::TRANSACTIONAL_ID, .make_check = transaction_listing_check},
    {.api = Key::CONSUMER_GROUP_HEARTBEAT, .make_check = subscription_check},
    {.api = Key::CONSUMER_GROUP_DESCRIBE, .make_check = group_description_check},
    // All clients of a broker share one table of instance ids.
    {.api = Key::GET_TELEMETRY_SUBSCRIPTIONS, .audience = kOperators},
    {.api = Key::PUSH_TELEMETRY, .audience = kOperators},
    {.api = Key::LIST_CONFIG_RESOURCES, .make_check = list_config_resources_check},
    {.api = Key::DESCRIBE_TOPIC_PARTITIONS, .topic = DESCRIBE, .make_check = describe_topic_partitions_check},
    {.api = Key::SHARE_GROUP_HEARTBEAT, .make_check = subscription_check},
    {.api = Key::SHARE_GROUP_DESCRIBE, .make_check = group_description_check},
    {.api = Key::SHARE_FETCH, .topic = READ, .forwards_empty = true, .make_check = share_fetch_check},
    {.api = Key::SHARE_ACKNOWLEDGE, .topic = READ, .forwards_empty = true},
    {.api = Key::ADD_RAFT_VOTER, .audience = kOperators, .wording = kPermission},
    {.api = Key::REMOVE_RAFT_VOTER, .audience = kOperators, .wording = kPermission},
    {.api = Key::INITIALIZE_SHARE_GROUP_STATE, .audience = kOperators, .wording = kOfError},
    {.api = Key::READ_SHARE_GROUP_STATE, .audience = kOperators, .wording = kOfError},
    {.api = Key::WRITE_SHARE_GROUP_STATE, .audience = kOperators, .wording = kOfError},
    {.api = Key::DELETE_SHARE_GROUP_STATE, .audience = kOperators, .wording = kOfError},
    {.api = Key::READ_SHARE_GROUP_STATE_SUMMARY, .audience = kOperators, .wording = kOfError},
    {.api = Key::STREAMS_GROUP_HEARTBEAT, .make_check = streams_heartbeat_check},
    {.api = Key::STREAMS_GROUP_DESCRIBE, .make_check = group_description_check},
    {.api = Key::DESCRIBE_SHARE_GROUP_OFFSETS, .topic = DESCRIBE, .listed = ResourceType::TOPIC,
     .form = {.unset = {"start_offset"}}, .make_check = group_offsets_check},
    {.api = Key::ALTER_SHARE_GROUP_OFFSETS, .topic = READ, .forwards_empty = true, .wording = kOfError},
    {.api = Key::DELETE_SHARE_GROUP_OFFSETS, .topic = READ, .forwards_empty = true, .wording = kOfError},
    {.api = Key::STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE},
    {.api = Key::UNREGISTER_CONTROLLER, .audience = kOperators, .wording = kPermission},
};
// clang-format on

static_assert(std::ranges::is_sorted(kRules, {}, &ApiRule::api));

}  // namespace

std::span<const ApiRule> api_rules() { return kRules; }

const ApiRule* find_api_rule(wire::ApiKey api) {
  const ApiRule* const found = std::ranges::lower_bound(kRules, api, {}, &ApiRule::api);
  return found != std::end(kRules) && found->api == api ? found : nullptr;
}

}  // namespace muir::server
