#include <memory_resource>
#include <set>

#include "server/broker/cluster/auto_topic_creation.h"
#include "server/broker/services/broker_services.h"
#include "server/handlers/steps/listing_turn.h"
#include "server/metadata/image/listener_view.h"
#include "server/metadata/image/topic_rules.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/metadata/state/internal_topics.h"
#include "server/request/client_software.h"
#include "server/request/request_audit.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"

namespace muir::server::metadata_handler {
namespace {

using auth::Operation;
using wire::ErrorCode;
using Response = wire::MetadataResponse;
using Topic = Response::MetadataResponseTopic;

// The topics that a Metadata request selects, as stored names, each once, in the order of the request.
struct RequestedTopics {
  bool all = false;
  bool by_id = false;
  std::vector<StoredTopicView> names;
  std::vector<Uuid> unknown_ids;
};

bool asks_all(const wire::MetadataRequest& request, std::int16_t version) {
  // Null selects all topics and an empty list selects none, but version 0 had no null.
  return !request.topics || (version == 0 && request.topics->empty());
}

Task<RequestedTopics> find_requested_topics(RequestContext& ctx, const wire::MetadataRequest& request) {
  RequestedTopics requested;
  const TopicsImage& topics = ctx.image().topics;
  requested.all = asks_all(request, ctx.api_version);
  if (requested.all) {
    // A tenant's request takes no time for the topics of the others.
    const StoredTopicView prefix(ctx.session().tenant == nullptr ? std::string_view() : ctx.session().tenant->prefix());
    const auto& ids = topics.ids_by_name();
    const bool matches_internal_topics = uses_librdkafka(ctx.session());  // Its patterns ignore the flag.
    for (auto at = ids.lower_bound(prefix); at != ids.end() && at->first.name.starts_with(prefix.name); ++at) {
      if (!matches_internal_topics || !is_muir_topic(at->first)) requested.names.push_back(at->first);
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    }
    co_return requested;
  }
  // The sets end with their arena.  Their destructors would visit each element without a pause.
  std::pmr::monotonic_buffer_resource arena;
  auto& seen = *std::pmr::polymorphic_allocator<>(&arena).new_object<std::pmr::set<StoredTopicView>>();
  auto& seen_ids = *std::pmr::polymorphic_allocator<>(&arena).new_object<std::pmr::set<Uuid>>();
  for (const auto& topic : *request.topics) requested.by_id |= !topic.topic_id.is_zero();
  for (const auto& topic : *request.topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    StoredTopicView name(topic.name.value_or(""));
    if (requested.by_id) {
      if (topic.topic_id.is_zero()) continue;
      const TopicImage* found = ctx.find_topic(topic.topic_id);
      if (found == nullptr) {
        if (seen_ids.insert(topic.topic_id).second) requested.unknown_ids.push_back(topic.topic_id);
        continue;
      }
      name = found->name;
    }
    if (seen.insert(name).second) requested.names.push_back(name);
  }
  co_return requested;
}

Response::MetadataResponsePartition describe(const RequestContext& ctx, const MetadataImage& image,
                                             const ListenerView& view, PartitionId index,
                                             const PartitionRegistration& partition) {
  // Version 0 reports replicas that are down as an error and leaves them out; later versions list them all.
  const bool only_alive = ctx.api_version == 0;
  Response::MetadataResponsePartition result;
  result.partition_index = index.value;
  result.leader_epoch = partition.leader_epoch.value;
  result.replica_nodes = only_alive ? view.alive(partition.replicas) : ids_of(partition.replicas);
  result.isr_nodes = only_alive ? view.alive(partition.isr) : ids_of(partition.isr);
  result.offline_replicas = view.offline_replicas(partition);
  if (view.endpoint(partition.leader) != nullptr) {
    result.leader_id = partition.leader.value;
    const bool some_missing =
        result.replica_nodes.size() < partition.replicas.size() || result.isr_nodes.size() < partition.isr.size();
    if (some_missing) result.error_code = ErrorCode::REPLICA_NOT_AVAILABLE;
    return result;
  }
  result.leader_id = kNoNode.value;
  const bool leader_is_known = image.cluster.broker(partition.leader) != nullptr;
  result.error_code =
      leader_is_known && ctx.api_version >= 6 ? ErrorCode::LISTENER_NOT_FOUND : ErrorCode::LEADER_NOT_AVAILABLE;
  return result;
}

Topic describe(RequestContext& ctx, const ListenerView& view, const TopicImage& topic) {
  Topic result;
  result.name = topic.name.name;
  result.topic_id = topic.id;
  result.is_internal = is_internal_topic(topic.name) || is_muir_topic(topic.name);
  for (const auto& [index, partition] : topic.partitions) {
    result.partitions.push_back(describe(ctx, ctx.image(), view, index, *partition));
  }
  return result;
}

Topic refuse(StoredTopicView name, ErrorCode error, bool is_internal) {
  Topic result;
  result.error_code = error;
  result.name = name.name;
  result.is_internal = is_internal;
  return result;
}

// Returns the error for every topic of a request that its version does not allow.
Response refuse_all(const wire::MetadataRequest& request, ErrorCode error) {
  Response response;
  response.error_code = error;
  if (!request.topics) return response;
  for (const auto& requested : *request.topics) {
    Topic& topic = response.topics.emplace_back();
    topic.error_code = error;
    topic.name = requested.name.value_or("");
    topic.topic_id = requested.topic_id;
  }
  return response;
}

bool is_allowed_in_version(const wire::MetadataRequest& request, std::int16_t version) {
  if (version >= 12 || asks_all(request, version)) return true;
  for (const auto& topic : *request.topics) {
    if (!topic.name || !topic.topic_id.is_zero()) return false;
  }
  return true;
}

Task<void> load_topic_verdicts(RequestContext& ctx, StoredTopicView name, const TopicImage* found, bool may_create) {
  co_await load_topic_verdict(ctx, Operation::DESCRIBE, name.name);
  const bool exists = found != nullptr && !found->partitions.empty();
  if (exists || !may_create || !ctx.may_see_topic(Operation::DESCRIBE, name)) co_return;
  co_await load_cluster_verdict(ctx, Operation::CREATE);
  co_await load_topic_verdict(ctx, Operation::CREATE, name.name);
}

void describe_cluster(RequestContext& ctx, const wire::MetadataRequest& request, const ListenerView& view,
                      Response& response) {
  for (const auto& [id, broker] : ctx.image().cluster.brokers()) {
    const NodeEndpoint* endpoint = view.alive_endpoint(id);
    if (endpoint == nullptr) continue;
    auto& node = response.brokers.emplace_back();
    node.node_id = id.value;
    node.host = endpoint->host;
    node.port = endpoint->port;
    if (broker->rack) node.rack = *broker->rack;
  }
  response.cluster_id = ctx.services().cluster_id;
  response.controller_id = view.any_alive_broker();
  if (ctx.api_version < 8 || ctx.api_version > 10 || !request.include_cluster_authorized_operations) return;
  response.cluster_authorized_operations =
      ctx.may_cluster(Operation::DESCRIBE) ? ctx.authorized_operations(auth::kCluster) : 0;
}

}  // namespace

// Metadata (API key 3): returns topics, partitions and their leaders, and the brokers with their addresses for the
// listener of this connection.  Versions 0-13; topic ids since 10 (KIP-516).  May start to create topics, but does not
// wait for them.
Task<Response> handle(RequestContext& ctx, const wire::MetadataRequest& request) {
  if (!is_allowed_in_version(request, ctx.api_version)) co_return refuse_all(request, ErrorCode::INVALID_REQUEST);
  if (asks_all(request, ctx.api_version)) co_await take_listing_turn(ctx);
  Response response;
  const TopicsImage& topics = ctx.image().topics;
  const ListenerView view(ctx.image(), ctx.session().listener_name);
  const RequestedTopics requested = co_await find_requested_topics(ctx, request);
  const bool may_create = request.allow_auto_topic_creation && ctx.services().config.auto_create_topics_enable;

  response.topics.reserve(requested.unknown_ids.size() + requested.names.size());
  for (const Uuid& id : requested.unknown_ids) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    Topic& topic = response.topics.emplace_back();
    topic.error_code = ErrorCode::UNKNOWN_TOPIC_ID;
    topic.name = std::nullopt;
    topic.topic_id = id;
  }
  std::vector<StoredTopic> to_create;
  std::vector<Topic> refused;
  for (const StoredTopicView name : requested.names) {
    const TopicImage* found = topics.find(name);
    if (ctx.budget.is_spent(1 + (found == nullptr ? 0 : found->partitions.size()))) co_await ctx.budget.next();
    if (ctx.verdicts != nullptr) co_await load_topic_verdicts(ctx, name, found, may_create);
    if (requested.all ? !ctx.may_see_topic(Operation::DESCRIBE, name) : !ctx.may_access_topic(name)) {
      if (requested.all) continue;
      refused.push_back(refuse(name, ErrorCode::TOPIC_AUTHORIZATION_FAILED, false));
      if (!requested.by_id) continue;
      // The client knows the id already, but may not learn the name.
      refused.back().name = std::nullopt;
      refused.back().topic_id = found == nullptr ? kZeroUuid : found->id;
    } else if (found != nullptr && !found->partitions.empty()) {
      response.topics.push_back(describe(ctx, view, *found));
    } else if (may_create && !ctx.may_see(Operation::CREATE, auth::kCluster) &&
               !ctx.may_topic(Operation::CREATE, name)) {
      refused.push_back(refuse(name, ErrorCode::TOPIC_AUTHORIZATION_FAILED, is_internal_topic(name)));
    } else if (topic_name_problem(name.name)) {
      response.topics.push_back(
          refuse(name, ErrorCode::INVALID_TOPIC_EXCEPTION, !may_create && is_internal_topic(name)));
    } else {
      response.topics.push_back(refuse(name, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, is_internal_topic(name)));
      if (may_create && !requested.all) to_create.emplace_back(name);
    }
  }
  if (ctx.api_version >= 8 && request.include_topic_authorized_operations) {
    for (Topic& topic : response.topics) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      if (!topic.name) continue;
      const StoredTopicView name(*topic.name);
      co_await load_all_verdicts(ctx, auth::ResourceType::TOPIC, name.name);
      topic.topic_authorized_operations = ctx.authorized_operations({auth::ResourceType::TOPIC, name.name});
    }
  }
  for (Topic& topic : refused) response.topics.push_back(std::move(topic));
  if (request.include_cluster_authorized_operations)
    co_await load_all_verdicts(ctx, auth::ResourceType::CLUSTER, auth::kClusterName);
  describe_cluster(ctx, request, view, response);

  if (!to_create.empty() && !is_abandoned(ctx)) {
    AutoTopicCreation& creation = ctx.services().get<BrokerServices>().topic_creation;
    const AutoTopicCreation::Report audit = audit_topics_later(ctx, to_create);
    constexpr std::int16_t kAlwaysStrict = 0;
    const RequestMutations mutations(ctx, kAlwaysStrict);
    co_await call(*ctx.services().shards.front(),
                  [&] { return creation.begin(std::move(to_create), mutations, audit); });
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::metadata_handler
