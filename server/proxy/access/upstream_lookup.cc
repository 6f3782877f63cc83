#include "server/proxy/access/upstream_lookup.h"

#include <algorithm>
#include <charconv>
#include <string>

#include "server/config/keys/key_table.h"
#include "server/config/topics/topic_values.h"
#include "server/metadata/image/config_resource.h"
#include "server/tenancy/tenant/topic_rules.h"
#include "wire/codec/errc.h"
#include "wire/schema/add_offsets_to_txn_request.h"
#include "wire/schema/add_offsets_to_txn_response.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/describe_transactions_request.h"
#include "wire/schema/describe_transactions_response.h"
#include "wire/schema/find_coordinator_request.h"
#include "wire/schema/find_coordinator_response.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"
#include "wire/schema/txn_offset_commit_request.h"

namespace muir::server {
namespace {

using wire::AnyMessage;
using wire::ErrorCode;

// The oldest versions that have what is needed, so that old clusters know them.
constexpr std::int16_t kMetadataWithoutCreation = 4;
constexpr std::int16_t kMetadataWithTopicIds = 10;
constexpr std::int16_t kMetadataByTopicId = 12;
constexpr std::int16_t kDescribeConfigs = 1;
constexpr std::int16_t kFindCoordinatorOfType = 1;
constexpr std::int16_t kDescribeTransactions = 0;
constexpr std::int16_t kAddOffsetsToTxn = 0;
constexpr std::int16_t kCreateTopicsWithoutDefaults = 2;
constexpr std::int16_t kCreateTopicsWithBrokerDefaults = 4;

constexpr std::string_view kAutoCreateKey = "auto.create.topics.enable";
constexpr std::string_view kNumPartitionsKey = "num.partitions";
constexpr std::string_view kReplicationFactorKey = "default.replication.factor";

template <class T>
bool lacks_version(const Result<T>& called) {
  return !called && called.error() == wire::Errc::unsupported_version;
}

template <class Response, class Request>
Task<Result<Response>> call(AccessServices& services, NodeId node, std::int16_t version, Request request) {
  AnyMessage sent(Request::table()), received(Response::table());
  *sent.as<Request>() = std::move(request);
  const auto called = co_await services.call(node, version, sent, received);
  if (!called) co_return called.error();
  co_return std::move(*received.as<Response>());
}

std::optional<PartitionCounts> counts_in(std::optional<AnyMessage>& metadata, std::string_view prefix) {
  if (!metadata) return std::nullopt;
  PartitionCounts counts;
  for (const auto& topic : metadata->as<wire::MetadataResponse>()->topics) {
    if (topic.error_code == ErrorCode::NONE && topic.name && topic.name->starts_with(prefix))
      counts.emplace(*topic.name, topic.partitions.size());
  }
  return counts;
}

// Before Kafka 3.0 a coordinator cannot describe transactions.  So the proxy repeats the request that a producer sends
// before it commits offsets, in which the coordinator checks the producer id, and then the epoch.
Task<std::optional<bool>> repeat_add_offsets(AccessServices& services, NodeId coordinator,
                                             const wire::TxnOffsetCommitRequest& commit) {
  wire::AddOffsetsToTxnRequest add;
  add.transactional_id = commit.transactional_id;
  add.producer_id = commit.producer_id;
  add.producer_epoch = commit.producer_epoch;
  add.group_id = commit.group_id;
  const auto added =
      co_await call<wire::AddOffsetsToTxnResponse>(services, coordinator, kAddOffsetsToTxn, std::move(add));
  if (!added) co_return std::nullopt;
  const ErrorCode error = added->error_code;
  if (error == ErrorCode::NONE || error == ErrorCode::INVALID_PRODUCER_EPOCH) co_return true;
  if (error == ErrorCode::INVALID_PRODUCER_ID_MAPPING || error == ErrorCode::INVALID_REQUEST) co_return false;
  co_return std::nullopt;
}

}  // namespace

Task<bool> look_up_topic_names(AccessServices& services, std::span<const Uuid> ids, TopicNames& names) {
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  for (const Uuid& id : ids) request.topics->push_back({.topic_id = id, .name = std::nullopt});
  auto response = co_await call<wire::MetadataResponse>(services, kNoNode, kMetadataByTopicId, std::move(request));
  // Kafka 2.8 and 3.0 delete topics by id, but describe them only by name.
  if (lacks_version(response)) {
    wire::MetadataRequest of_all;
    of_all.topics.reset();
    response = co_await call<wire::MetadataResponse>(services, kNoNode, kMetadataWithTopicIds, std::move(of_all));
  }
  if (!response) co_return false;
  for (const auto& topic : response->topics)
    if (topic.error_code == ErrorCode::NONE && topic.name && !topic.topic_id.is_zero())
      names.try_emplace(topic.topic_id, *topic.name);
  co_return true;
}

Task<std::optional<AnyMessage>> look_up_metadata(AccessServices& services,
                                                 std::optional<std::span<const std::string_view>> names) {
  AnyMessage sent(wire::MetadataRequest::table()), received(wire::MetadataResponse::table());
  auto& request = *sent.as<wire::MetadataRequest>();
  request.allow_auto_topic_creation = false;
  if (names) {
    for (const std::string_view name : *names) request.topics->push_back({.name = name});
  } else {
    request.topics.reset();
  }
  const auto called = co_await services.call(kNoNode, kMetadataWithoutCreation, sent, received);
  if (!called) co_return std::nullopt;
  co_return std::move(received);
}

Task<std::optional<PartitionCounts>> look_up_topics(AccessServices& services, std::span<const std::string_view> names) {
  auto metadata = co_await look_up_metadata(services, names);
  co_return counts_in(metadata, "");
}

Task<std::optional<PartitionCounts>> look_up_all_topics(AccessServices& services, std::string_view prefix) {
  auto metadata = co_await look_up_metadata(services, std::nullopt);
  co_return counts_in(metadata, prefix);
}

Task<void> look_up_topic_settings(AccessServices& services, std::map<std::string_view, ConfigMap>& topics) {
  constexpr std::size_t kTopicsMax = 1000;  // The response for each has about 2 KiB.
  constexpr std::int8_t kOfTopic = 1;       // Kafka's ConfigSource.
  wire::DescribeConfigsRequest request;
  for (const auto& [name, unused] : topics) {
    if (request.resources.size() == kTopicsMax) break;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(ConfigResourceType::TOPIC);
    resource.resource_name = name;
    resource.configuration_keys.reset();
  }
  const auto response =
      co_await call<wire::DescribeConfigsResponse>(services, kNoNode, kDescribeConfigs, std::move(request));
  if (!response) co_return;
  for (const auto& result : response->results) {
    const auto topic = topics.find(result.resource_name);
    if (topic == topics.end()) continue;
    for (const auto& config : result.configs)
      if (config.config_source == kOfTopic && config.value) topic->second.emplace(config.name, *config.value);
  }
}

Task<CreationDefaults> look_up_creation_defaults(AccessServices& services) {
  CreationDefaults defaults;
  auto metadata = co_await look_up_metadata(services, std::span<const std::string_view>());
  if (!metadata || metadata->as<wire::MetadataResponse>()->brokers.empty()) co_return defaults;
  const auto& brokers = metadata->as<wire::MetadataResponse>()->brokers;
  if (std::ssize(brokers) < defaults.replication_factor)
    defaults.replication_factor = static_cast<std::int16_t>(brokers.size());
  const NodeId node{brokers.front().node_id};
  const std::string name = std::to_string(node.value);

  wire::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<std::int8_t>(ConfigResourceType::BROKER);
  resource.resource_name = name;
  resource.configuration_keys = std::vector{kAutoCreateKey, kNumPartitionsKey, kReplicationFactorKey};
  for (const TopicSynonym& synonym : topic_synonyms()) resource.configuration_keys->push_back(synonym.broker_key);
  const auto response =
      co_await call<wire::DescribeConfigsResponse>(services, node, kDescribeConfigs, std::move(request));
  if (!response || response->results.empty()) co_return defaults;
  ConfigMap described;
  for (const auto& config : response->results.front().configs) {
    if (config.value) described.emplace(config.name, *config.value);
    const std::string_view value = config.value.value_or("");
    if (config.name == kAutoCreateKey) defaults.auto_create_topics_enable = value != "false";
    if (config.name == kNumPartitionsKey) std::from_chars(value.begin(), value.end(), defaults.num_partitions);
    if (config.name == kReplicationFactorKey) std::from_chars(value.begin(), value.end(), defaults.replication_factor);
  }
  if (!described.empty()) defaults.topic_settings = topic_values_of_broker(described);
  co_return defaults;
}

Task<Result<>> create_upstream_topics(AccessServices& services, NodeId controller, AnyMessage& request,
                                      AnyMessage& response) {
  auto called = co_await services.call(controller, kCreateTopicsWithBrokerDefaults, request, response);
  if (!lacks_version(called)) co_return called;
  // Before Kafka 2.4 a request must have both numbers.
  const CreationDefaults defaults = co_await look_up_creation_defaults(services);
  for (auto& topic : request.as<wire::CreateTopicsRequest>()->topics) {
    if (topic.num_partitions == kUseDefault) topic.num_partitions = defaults.num_partitions;
    if (topic.replication_factor == kUseDefault) topic.replication_factor = defaults.replication_factor;
  }
  co_return co_await services.call(controller, kCreateTopicsWithoutDefaults, request, response);
}

Task<std::optional<bool>> has_own_producer_id(AccessServices& services, const wire::TxnOffsetCommitRequest& commit) {
  constexpr std::int8_t kTransactionKey = 1;
  wire::FindCoordinatorRequest find;
  find.key = commit.transactional_id;
  find.key_type = kTransactionKey;
  const auto found =
      co_await call<wire::FindCoordinatorResponse>(services, kNoNode, kFindCoordinatorOfType, std::move(find));
  if (!found || found->error_code != ErrorCode::NONE) co_return std::nullopt;

  wire::DescribeTransactionsRequest describe;
  describe.transactional_ids.push_back(commit.transactional_id);
  const NodeId coordinator{found->node_id};
  const auto described = co_await call<wire::DescribeTransactionsResponse>(services, coordinator, kDescribeTransactions,
                                                                           std::move(describe));
  if (lacks_version(described)) co_return co_await repeat_add_offsets(services, coordinator, commit);
  if (!described || described->transaction_states.empty()) co_return std::nullopt;
  const auto& state = described->transaction_states.front();
  if (state.error_code == ErrorCode::NONE) co_return state.producer_id >= 0 && state.producer_id == commit.producer_id;
  if (state.error_code == ErrorCode::TRANSACTIONAL_ID_NOT_FOUND || state.error_code == ErrorCode::INVALID_REQUEST)
    co_return false;
  co_return std::nullopt;
}

}  // namespace muir::server
