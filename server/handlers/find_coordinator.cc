
#include "server/broker/cluster/auto_topic_creation.h"
#include "server/broker/services/broker_services.h"
#include "server/broker/share/share_services.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/coordinator/host/share_coordinator.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/metadata/image/listener_view.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/base/java_integer.h"
#include "wire/schema/find_coordinator_request.h"
#include "wire/schema/find_coordinator_response.h"

namespace muir::server::find_coordinator_handler {
namespace {

using wire::ErrorCode;
using Response = wire::FindCoordinatorResponse;

// FindCoordinatorRequest.key_type.
constexpr std::int8_t kGroup = 0;
constexpr std::int8_t kTransaction = 1;
constexpr std::int8_t kShare = 2;

constexpr std::int16_t kFirstBatched = 4;  // KIP-699.
constexpr std::int16_t kFirstWithShare = 6;

// Returns the error message, which versions 1 to 3 require with every code.
std::string_view message_of(ErrorCode error) {
  switch (error) {
    case ErrorCode::NONE:
      return "NONE";
    case ErrorCode::GROUP_AUTHORIZATION_FAILED:
      return "Group authorization failed.";
    case ErrorCode::CLUSTER_AUTHORIZATION_FAILED:
      return "Cluster authorization failed.";
    case ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED:
      return "Transactional Id authorization failed.";
    case ErrorCode::COORDINATOR_NOT_AVAILABLE:
      return "The coordinator is not available.";
    case ErrorCode::INVALID_REQUEST:
      return "This most likely occurs because of a request being malformed by the client library or the message was "
             "sent to an incompatible broker. See the broker logs for more details.";
    default:
      return "The server experienced an unexpected error when processing the request.";
  }
}

struct Found {
  ErrorCode error = ErrorCode::NONE;
  std::int32_t node_id = -1;
  std::string_view host;
  std::int32_t port = -1;
};

// Returns the endpoint of `coordinator`, the leader of a partition of the internal topic.
Task<Found> locate(RequestContext& ctx, const StoredTopic& topic, NodeId coordinator) {
  const MetadataImage& image = ctx.image();
  if (!image.topics.find(topic.view())) {
    AutoTopicCreation& creation = ctx.services().get<BrokerServices>().topic_creation;
    std::vector<StoredTopic> topics{topic};
    auto begin = [&creation, &topics] { return creation.begin(topics, std::nullopt); };
    co_await call(*ctx.services().shards.front(), std::move(begin));
    co_return Found{ErrorCode::COORDINATOR_NOT_AVAILABLE};
  }
  const ListenerView view(image, ctx.session().listener_name);
  const NodeEndpoint* endpoint = view.alive_endpoint(coordinator);
  if (!endpoint) co_return Found{ErrorCode::COORDINATOR_NOT_AVAILABLE};
  co_return Found{ErrorCode::NONE, coordinator.value, endpoint->host, endpoint->port};
}

// Parses `group:topic id:partition`.  The group id may contain colons.
std::optional<SharePartitionKey> parse_share_key(std::string_view text) {
  const std::size_t second = text.rfind(':');
  if (second == std::string_view::npos) return std::nullopt;
  const std::size_t first = text.substr(0, second).rfind(':');
  if (first == std::string_view::npos || text.find_first_not_of(" \t\r\n") == first) return std::nullopt;
  const auto topic_id = Uuid::parse(text.substr(first + 1, second - first - 1));
  const auto partition = parse_number<std::int32_t>(text.substr(second + 1));
  if (!topic_id || !partition) return std::nullopt;
  return SharePartitionKey{std::string(text.substr(0, first)), *topic_id, *partition};
}

Task<Found> find_share_coordinator(RequestContext& ctx, std::string_view text) {
  if (!ctx.may_act_as_node()) co_return Found{ErrorCode::CLUSTER_AUTHORIZATION_FAILED};
  const auto key = parse_share_key(text);
  if (!key) co_return Found{ErrorCode::INVALID_REQUEST};
  const StoredTopic topic(kShareStateTopic);
  const NodeId leader =
      ctx.services().get<BrokerServices>().shares.coordinator->coordinator_of(ctx.image(), key->coordinator_key());
  co_return co_await locate(ctx, topic, leader);
}

Task<Found> find(RequestContext& ctx, std::int8_t type, std::string_view key) {
  const BrokerServices& broker = ctx.services().get<BrokerServices>();
  if (type == kGroup) {
    if (!ctx.may_access_group(StoredGroupView(key))) co_return Found{ErrorCode::GROUP_AUTHORIZATION_FAILED};
    co_return co_await locate(ctx, kOffsetsTopic, broker.groups.coordinator_of(ctx.image(), key));
  }
  if (type == kTransaction) {
    if (!ctx.may_access_transaction(key)) co_return Found{ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED};
    co_return co_await locate(ctx, kTransactionStateTopic, broker.transactions.coordinator_of(ctx.image(), key));
  }
  if (type == kShare && ctx.api_version >= kFirstWithShare) co_return co_await find_share_coordinator(ctx, key);
  co_return Found{ErrorCode::INVALID_REQUEST};
}

}  // namespace

// FindCoordinator (API key 10): returns the broker that coordinates a group, a transactional id or a share partition.
// Versions 0-6; several keys at once since 4 (KIP-699).  The first request of each kind creates its internal topic.
Task<Response> handle(RequestContext& ctx, const wire::FindCoordinatorRequest& request) {
  Response response;
  if (ctx.api_version < kFirstBatched) {
    const Found found = co_await find(ctx, request.key_type, request.key);
    response.error_code = found.error;
    response.error_message = message_of(found.error);
    response.node_id = found.node_id;
    response.host = found.host;
    response.port = found.port;
    co_return response;
  }
  for (const std::string_view key : request.coordinator_keys) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const Found found = co_await find(ctx, request.key_type, key);
    auto& coordinator = response.coordinators.emplace_back();
    coordinator.key = key;
    coordinator.error_code = found.error;
    // Kafka fails the whole request here, and then sets the message.
    const bool is_unknown_type = request.key_type < kGroup || request.key_type > kShare;
    if (is_unknown_type || found.error == ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
      coordinator.error_message = message_of(found.error);
    coordinator.node_id = found.node_id;
    coordinator.host = found.host;
    coordinator.port = found.port;
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::find_coordinator_handler
