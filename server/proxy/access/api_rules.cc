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
    {.api = Key::PRODUCE, .form = {.unset = {"base_offset"}}, .check = &kProduceCheck},
    {.api = Key::FETCH, .form = {ErrorPlace::results, {"high_watermark"}}, .check = &kFetchCheck},
    {.api = Key::METADATA, .check = &kMetadataCheck},
    {.api = Key::OFFSET_COMMIT, .order = DeniedOrder::first},
    {.api = Key::OFFSET_FETCH, .listed = ResourceType::TOPIC, .forwards_empty = true,
     .form = {.unset = {"committed_offset"}}, .check = &kGroupOffsetsCheck},
    {.api = Key::FIND_COORDINATOR, .form = {.unset = {"node_id", "port"}}, .check = &kFindCoordinatorCheck},
    {.api = Key::LIST_GROUPS, .listed = ResourceType::GROUP},
    {.api = Key::CREATE_TOPICS, .check = &kGrowthCheck},
    {.api = Key::DELETE_TOPICS, .wording = kOfError, .check = &kDeleteTopicsCheck},
    {.api = Key::DELETE_RECORDS, .form = {.unset = {"low_watermark"}}},
    {.api = Key::INIT_PRODUCER_ID, .form = {.unset = {"producer_epoch"}}, .check = &kInitProducerIdCheck},
    {.api = Key::ADD_PARTITIONS_TO_TXN, .check = &kAddPartitionsToTxnCheck},
    {.api = Key::END_TXN, .check = &kEndTxnCheck},
    {.api = Key::TXN_OFFSET_COMMIT, .order = DeniedOrder::first, .check = &kTxnOffsetCommitCheck},
    {.api = Key::DESCRIBE_ACLS, .check = &kDescribeRulesCheck},
    {.api = Key::CREATE_ACLS, .wording = kPermission, .check = &kAlterRulesCheck},
    {.api = Key::DELETE_ACLS, .wording = kPermission, .check = &kAlterRulesCheck},
    {.api = Key::DESCRIBE_CONFIGS, .wording = kOfError, .check = &kConfigsCheck},
    {.api = Key::ALTER_CONFIGS, .wording = kOfError, .order = DeniedOrder::as_requested, .check = &kConfigsCheck},
    {.api = Key::ALTER_REPLICA_LOG_DIRS, .form = {ErrorPlace::top_only}, .check = &kAlterReplicaLogDirsCheck},
    {.api = Key::DESCRIBE_LOG_DIRS, .form = {ErrorPlace::top_only}},
    {.api = Key::CREATE_PARTITIONS, .check = &kGrowthCheck},
    {.api = Key::ELECT_LEADERS, .wording = kPermission, .form = {ErrorPlace::everywhere},
     .check = &kElectLeadersCheck},
    {.api = Key::INCREMENTAL_ALTER_CONFIGS, .wording = kOfError, .order = DeniedOrder::as_requested,
     .check = &kConfigsCheck},
    {.api = Key::ALTER_PARTITION_REASSIGNMENTS, .wording = kPermission, .form = {ErrorPlace::everywhere}},
    {.api = Key::LIST_PARTITION_REASSIGNMENTS, .wording = kPermission, .form = {ErrorPlace::everywhere}},
    {.api = Key::OFFSET_DELETE, .forwards_empty = true},
    {.api = Key::DESCRIBE_CLIENT_QUOTAS, .check = &kDescribeRulesCheck},
    {.api = Key::ALTER_CLIENT_QUOTAS, .wording = kOfError, .check = &kAlterRulesCheck},
    {.api = Key::DESCRIBE_USER_SCRAM_CREDENTIALS, .check = &kDescribeRulesCheck},
    {.api = Key::ALTER_USER_SCRAM_CREDENTIALS, .wording = kPermission, .check = &kAlterRulesCheck},
    {.api = Key::UPDATE_FEATURES, .wording = kPermission},
    {.api = Key::DESCRIBE_PRODUCERS, .wording = kOfError},
    {.api = Key::UNREGISTER_BROKER, .wording = kPermission},
    {.api = Key::DESCRIBE_TRANSACTIONS, .listed = ResourceType::TOPIC, .order = DeniedOrder::as_requested,
     .check = &kTransactionListingCheck},
    {.api = Key::LIST_TRANSACTIONS, .listed = ResourceType::TRANSACTIONAL_ID, .check = &kTransactionListingCheck},
    {.api = Key::CONSUMER_GROUP_HEARTBEAT, .check = &kSubscriptionCheck},
    {.api = Key::CONSUMER_GROUP_DESCRIBE, .check = &kGroupDescriptionCheck},
    {.api = Key::LIST_CONFIG_RESOURCES, .check = &kListConfigResourcesCheck},
    {.api = Key::DESCRIBE_TOPIC_PARTITIONS, .check = &kDescribeTopicPartitionsCheck},
    {.api = Key::SHARE_GROUP_HEARTBEAT, .check = &kSubscriptionCheck},
    {.api = Key::SHARE_GROUP_DESCRIBE, .check = &kGroupDescriptionCheck},
    {.api = Key::SHARE_FETCH, .forwards_empty = true, .check = &kShareFetchCheck},
    {.api = Key::SHARE_ACKNOWLEDGE, .forwards_empty = true},
    {.api = Key::ADD_RAFT_VOTER, .wording = kOfError},
    {.api = Key::REMOVE_RAFT_VOTER, .wording = kOfError},
    {.api = Key::INITIALIZE_SHARE_GROUP_STATE, .wording = kOfError},
    {.api = Key::READ_SHARE_GROUP_STATE, .wording = kOfError},
    {.api = Key::WRITE_SHARE_GROUP_STATE, .wording = kOfError},
    {.api = Key::DELETE_SHARE_GROUP_STATE, .wording = kOfError},
    {.api = Key::READ_SHARE_GROUP_STATE_SUMMARY, .wording = kOfError},
    {.api = Key::STREAMS_GROUP_HEARTBEAT, .check = &kStreamsHeartbeatCheck},
    {.api = Key::STREAMS_GROUP_DESCRIBE, .check = &kGroupDescriptionCheck},
    {.api = Key::DESCRIBE_SHARE_GROUP_OFFSETS, .listed = ResourceType::TOPIC, .form = {.unset = {"start_offset"}},
     .check = &kGroupOffsetsCheck},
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
