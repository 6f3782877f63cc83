#include "server/proxy/access/upstream_lookup.h"

#include <algorithm>
#include <charconv>
#include <string>

#include "server/metadata/config_resource.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/describe_transactions_request.h"
#include "wire/schema/describe_transactions_response.h"
#include "wire/schema/find_coordinator_request.h"
#include "wire/schema/find_coordinator_response.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"

namespace muir::server {
namespace {

using wire::AnyMessage;
using wire::ErrorCode;

// The oldest versions that have what is needed, so that old clusters know them.
constexpr std::int16_t kMetadataWithoutCreation = 4;
constexpr std::int16_t kMetadataByTopicId = 12;
constexpr std::int16_t kDescribeConfigs = 1;
constexpr std::int16_t kFindCoordinatorOfType = 1;
constexpr std::int16_t kDescribeTransactions = 0;

constexpr std::string_view kAutoCreateKey = "auto.create.topics.enable";
constexpr std::string_view kNumPartitionsKey = "num.partitions";

// Returns nothing if the broker does not respond.
template <class Response, class Request>
Task<std::optional<Response>> call(AccessServices& services, NodeId node, std::int16_t version, Request request) {
  AnyMessage sent(Request::table()), received(Response::table());
  *sent.as<Request>() = std::move(request);
  const auto called = co_await services.call(node, version, sent, received);
  if (!called) co_return std::nullopt;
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

}  // namespace

Task<bool> look_up_topic_names(AccessServices& services, std::span<const Uuid> ids, TopicNames& names) {
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  for (const Uuid& id : ids) request.topics->push_back({.topic_id = id, .name = std::nullopt});
  const auto response =
      co_await call<wire::MetadataResponse>(services, kNoNode, kMetadataByTopicId, std::move(request));
  if (!response) co_return false;
  for (const auto& topic : response->topics)
    if (topic.error_code == ErrorCode::NONE && topic.name) names.try_emplace(topic.topic_id, *topic.name);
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

Task<CreationDefaults> look_up_creation_defaults(AccessServices& services) {
  CreationDefaults defaults;
  auto metadata = co_await look_up_metadata(services, std::span<const std::string_view>());
  if (!metadata || metadata->as<wire::MetadataResponse>()->brokers.empty()) co_return defaults;
  const NodeId node{metadata->as<wire::MetadataResponse>()->brokers.front().node_id};
  const std::string name = std::to_string(node.value);

  wire::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<std::int8_t>(ConfigResourceType::BROKER);
  resource.resource_name = name;
  resource.configuration_keys = std::vector{kAutoCreateKey, kNumPartitionsKey};
  const auto response =
      co_await call<wire::DescribeConfigsResponse>(services, node, kDescribeConfigs, std::move(request));
  if (!response || response->results.empty()) co_return defaults;
  for (const auto& config : response->results.front().configs) {
    const std::string_view value = config.value.value_or("");
    if (config.name == kAutoCreateKey) defaults.auto_create_topics_enable = value != "false";
    if (config.name == kNumPartitionsKey) std::from_chars(value.begin(), value.end(), defaults.num_partitions);
  }
  co_return defaults;
}

Task<std::optional<std::int64_t>> look_up_producer_id(AccessServices& services, std::string_view transactional_id) {
  constexpr std::int8_t kTransactionKey = 1;
  wire::FindCoordinatorRequest find;
  find.key = transactional_id;
  find.key_type = kTransactionKey;
  const auto found =
      co_await call<wire::FindCoordinatorResponse>(services, kNoNode, kFindCoordinatorOfType, std::move(find));
  if (!found || found->error_code != ErrorCode::NONE) co_return std::nullopt;

  wire::DescribeTransactionsRequest describe;
  describe.transactional_ids.push_back(transactional_id);
  const auto described = co_await call<wire::DescribeTransactionsResponse>(services, NodeId{found->node_id},
                                                                           kDescribeTransactions, std::move(describe));
  if (!described || described->transaction_states.empty()) co_return std::nullopt;
  const auto& state = described->transaction_states.front();
  if (state.error_code == ErrorCode::NONE) co_return state.producer_id;
  if (state.error_code == ErrorCode::TRANSACTIONAL_ID_NOT_FOUND || state.error_code == ErrorCode::INVALID_REQUEST)
    co_return -1;
  co_return std::nullopt;
}

}  // namespace muir::server
