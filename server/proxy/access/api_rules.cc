#include "server/proxy/access/api_rules.h"

#include <algorithm>

#include "server/proxy/access/special_checks.h"

namespace muir::server {
namespace {

using auth::ResourceType;
using Key = wire::ApiKey;

constexpr Wording kOfError = Wording::of_error, kPermission = Wording::permission;

// clang-format off
constexpr ApiRule kRules[] = {
    {.api = Key::PRODUCE, .form = {.unset = {"base_offset"}}, .make_check = produce_check},
    {.api = Key::FETCH, .form = {ErrorPlace::results, {"high_watermark"}}, .make_check = fetch_check},
    {.api = Key::METADATA, .make_check = metadata_check},
    {.api = Key::OFFSET_COMMIT, .order = DeniedOrder::first},
    {.api = Key::OFFSET_FETCH, .listed = ResourceType::TOPIC, .forwards_empty = true,
     .form = {.unset = {"committed_offset"}}, .make_check = group_offsets_check},
    {.api = Key::FIND_COORDINATOR, .form = {.unset = {"node_id", "port"}}, .make_check = find_coordinator_check},
    {.api = Key::LIST_GROUPS, .listed = ResourceType::GROUP},
    {.api = Key::CREATE_TOPICS, .make_check = growth_check},
    {.api = Key::DELETE_TOPICS, .wording = kOfError, .make_check = delete_topics_check},
    {.api = Key::DELETE_RECORDS, .form = {.unset = {"low_watermark"}}},
    {.api = Key::INIT_PRODUCER_ID, .form = {.unset = {"producer_epoch"}}, .make_check = init_producer_id_check},
    {.api = Key::ADD_PARTITIONS_TO_TXN, .make_check = add_partitions_to_txn_check},
    {.api = Key::END_TXN, .make_check = end_txn_check},
    {.api = Key::TXN_OFFSET_COMMIT, .order = DeniedOrder::first, .make_check = txn_offset_commit_check},
    {.api = Key::DESCRIBE_ACLS, .make_check = describe_rules_check},
    {.api = Key::CREATE_ACLS, .wording = kPermission, .make_check = alter_rules_check},
    {.api = Key::DELETE_ACLS, .wording = kPermission, .make_check = alter_rules_check},
    {.api = Key::DESCRIBE_CONFIGS, .wording = kOfError, .make_check = configs_check},
    {.api = Key::ALTER_CONFIGS, .wording = kOfError, .order = DeniedOrder::as_requested, .make_check = configs_check},
    {.api = Key::ALTER_REPLICA_LOG_DIRS, .form = {ErrorPlace::top_only}, .make_check = alter_replica_log_dirs_check},
    {.api = Key::DESCRIBE_LOG_DIRS, .form = {ErrorPlace::top_only}},
    {.api = Key::CREATE_PARTITIONS, .make_check = growth_check},
    {.api = Key::ELECT_LEADERS, .wording = kPermission, .form = {ErrorPlace::everywhere},
     .make_check = elect_leaders_check},
    {.api = Key::INCREMENTAL_ALTER_CONFIGS, .wording = kOfError, .order = DeniedOrder::as_requested,
     .make_check = configs_check},
    {.api = Key::ALTER_PARTITION_REASSIGNMENTS, .wording = kPermission, .form = {ErrorPlace::everywhere}},
    {.api = Key::LIST_PARTITION_REASSIGNMENTS, .wording = kPermission, .form = {ErrorPlace::everywhere}},
    {.api = Key::OFFSET_DELETE, .forwards_empty = true},
    {.api = Key::DESCRIBE_CLIENT_QUOTAS, .make_check = describe_rules_check},
    {.api = Key::ALTER_CLIENT_QUOTAS, .wording = kOfError, .make_check = alter_rules_check},
    {.api = Key::DESCRIBE_USER_SCRAM_CREDENTIALS, .make_check = describe_rules_check},
    {.api = Key::ALTER_USER_SCRAM_CREDENTIALS, .wording = kPermission, .make_check = alter_rules_check},
    {.api = Key::UPDATE_FEATURES, .wording = kPermission},
    {.api = Key::DESCRIBE_PRODUCERS, .wording = kOfError},
    {.api = Key::UNREGISTER_BROKER, .wording = kPermission},
    {.api = Key::DESCRIBE_TRANSACTIONS, .listed = ResourceType::TOPIC, .order = DeniedOrder::as_requested,
     .make_check = transaction_listing_check},
    {.api = Key::LIST_TRANSACTIONS, .listed = ResourceType::TRANSACTIONAL_ID, .make_check = transaction_listing_check},
    {.api = Key::CONSUMER_GROUP_HEARTBEAT, .make_check = subscription_check},
    {.api = Key::CONSUMER_GROUP_DESCRIBE, .make_check = group_description_check},
    {.api = Key::LIST_CONFIG_RESOURCES, .make_check = list_config_resources_check},
    {.api = Key::DESCRIBE_TOPIC_PARTITIONS, .make_check = describe_topic_partitions_check},
    {.api = Key::SHARE_GROUP_HEARTBEAT, .make_check = subscription_check},
    {.api = Key::SHARE_GROUP_DESCRIBE, .make_check = group_description_check},
    {.api = Key::SHARE_FETCH, .forwards_empty = true, .make_check = share_fetch_check},
    {.api = Key::SHARE_ACKNOWLEDGE, .forwards_empty = true},
    {.api = Key::ADD_RAFT_VOTER, .wording = kOfError},
    {.api = Key::REMOVE_RAFT_VOTER, .wording = kOfError},
    {.api = Key::INITIALIZE_SHARE_GROUP_STATE, .wording = kOfError},
    {.api = Key::READ_SHARE_GROUP_STATE, .wording = kOfError},
    {.api = Key::WRITE_SHARE_GROUP_STATE, .wording = kOfError},
    {.api = Key::DELETE_SHARE_GROUP_STATE, .wording = kOfError},
    {.api = Key::READ_SHARE_GROUP_STATE_SUMMARY, .wording = kOfError},
    {.api = Key::STREAMS_GROUP_HEARTBEAT, .make_check = streams_heartbeat_check},
    {.api = Key::STREAMS_GROUP_DESCRIBE, .make_check = group_description_check},
    {.api = Key::DESCRIBE_SHARE_GROUP_OFFSETS, .listed = ResourceType::TOPIC, .form = {.unset = {"start_offset"}},
     .make_check = group_offsets_check},
    {.api = Key::ALTER_SHARE_GROUP_OFFSETS, .forwards_empty = true, .wording = kOfError},
    {.api = Key::DELETE_SHARE_GROUP_OFFSETS, .forwards_empty = true, .wording = kOfError},
    {.api = Key::UNREGISTER_CONTROLLER, .wording = kPermission},
};
// clang-format on

static_assert(std::ranges::is_sorted(kRules, {}, &ApiRule::api));

}  // namespace

ApiRule api_rule(wire::ApiKey api) {
  const ApiRule* const found = std::ranges::lower_bound(kRules, api, {}, &ApiRule::api);
  return found != std::end(kRules) && found->api == api ? *found : ApiRule{.api = api};
}

}  // namespace muir::server
