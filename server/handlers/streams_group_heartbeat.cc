#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "server/broker/services/broker_services.h"
#include "server/config/files/config_text.h"
#include "server/coordinator/host/coordinator_error.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/coordinator/streams_group/request_checks.h"
#include "server/coordinator/streams_group/streams_groups.h"
#include "server/handlers/steps/forward.h"
#include "server/handlers/steps/streams_heartbeat.h"
#include "server/metadata/image/topic_rules.h"
#include "server/metadata/state/internal_topics.h"
#include "server/request/request_audit.h"
#include "server/request/serve.h"
#include "server/request/topology_topics.h"
#include "server/request/verdicts.h"

namespace muir::server::create_topics_handler {
Task<wire::CreateTopicsResponse> handle(RequestContext& ctx, const wire::CreateTopicsRequest& request);
}

namespace muir::server::streams_group_heartbeat_handler {
namespace {

using wire::ErrorCode;
using Request = wire::StreamsGroupHeartbeatRequest;
using Response = wire::StreamsGroupHeartbeatResponse;

constexpr std::size_t kListBytesMax = 16'000;  // A list of topics must fit into a string of the protocol.

Response refuse(RequestContext& ctx, const ApiError& refusal) {
  Response response;
  response.error_code = refusal.code;
  if (refusal.message) response.error_message = ctx.keep(*refusal.message);
  return response;
}

void add_to_list(std::string& list, std::string_view separator, std::string_view item) {
  if (list.size() + item.size() < kListBytesMax) list.append(list.empty() ? "" : separator).append(item);
}

// Returns the distinct topics of a topology, in its order.
std::vector<std::string_view> topics_of(const Request::Topology& topology) {
  std::vector<std::string_view> topics;
  std::set<std::string_view> seen;
  for (const std::string_view topic : topics_of_topology(topology.subtopologies))
    if (seen.insert(topic).second) topics.push_back(topic);
  return topics;
}

template <class Predicate>
std::optional<std::string> list_if(const std::vector<std::string_view>& topics, Predicate is_listed) {
  std::optional<std::string> list;
  for (const std::string_view topic : topics) {
    if (is_listed(topic)) add_to_list(list ? *list : list.emplace(), ",", topic);
  }
  return list;
}

streams::MaybeRefusal check_topics(RequestContext& ctx, const Request::Topology& topology) {
  if (auto refusal = streams::check_size(topology)) return refusal;
  const std::vector<std::string_view> topics = topics_of(topology);
  if (const auto list = list_if(topics, [](auto topic) { return is_internal_topic(StoredTopicView(topic)); })) {
    return ApiError{ErrorCode::STREAMS_INVALID_TOPOLOGY,
                    fmt::format("Use of Kafka internal topics {} in a Kafka Streams topology is prohibited.", *list)};
  }
  if (const auto list = list_if(topics, [](auto topic) { return topic_name_problem(topic).has_value(); })) {
    return ApiError{ErrorCode::STREAMS_INVALID_TOPOLOGY,
                    fmt::format("Topic names {} are not valid topic names.", *list)};
  }
  const auto may_describe = [&ctx](auto topic) { return ctx.may_access_topic(StoredTopicView(topic)); };
  if (std::ranges::all_of(topics, may_describe)) return std::nullopt;
  return ApiError(ErrorCode::TOPIC_AUTHORIZATION_FAILED);
}

wire::CreateTopicsRequest creation_of(const streams::ConfiguredTopology& configured, Milliseconds timeout) {
  wire::CreateTopicsRequest request;
  request.timeout_ms = static_cast<std::int32_t>(timeout.count());
  for (const streams::InternalTopic* missing : configured.missing_topics) {
    auto& topic = request.topics.emplace_back();
    topic.name = missing->name;
    topic.num_partitions = configured.internal_partitions.at(missing->name);
    topic.replication_factor = missing->replication_factor == 0 ? std::int16_t{-1} : missing->replication_factor;
    for (const auto& config : missing->topic_configs) topic.configs.push_back({config.key, config.value});
  }
  return request;
}

// Names the first three topics that were not created, and why.  Another member may have been faster: that is no error.
std::string errors_of(const wire::CreateTopicsResponse& response) {
  constexpr std::size_t kNamedMax = 3;
  std::vector<std::string> errors;
  std::size_t count = 0;
  for (const auto& topic : response.topics) {
    if (topic.error_code == ErrorCode::NONE || topic.error_code == ErrorCode::TOPIC_ALREADY_EXISTS) continue;
    if (++count > kNamedMax) continue;
    errors.push_back(fmt::format("{} ({:.1000})", topic.name, topic.error_message.value_or(name(topic.error_code))));
  }
  return join(errors, ", ") + (count > kNamedMax ? fmt::format(" and {} more", count - kNamedMax) : "");
}

// Sends a CreateTopics request in the name of the client, so that its ACLs, quotas and limits apply.
Task<void> create_missing_topics(RequestContext& ctx, std::string_view group_id,
                                 const streams::ConfiguredTopology& configured, CreateTopicsHandler create_topics) {
  RequestContext creating(ctx.services(), ctx.session());
  creating.api_key = wire::ApiKey::CREATE_TOPICS;
  creating.api_version = wire::CreateTopicsRequest::kVersions.max;
  creating.client_id = ctx.client_id;
  creating.verdicts = ctx.verdicts;
  creating.throttle = ctx.throttle;
  const wire::CreateTopicsRequest request = creation_of(configured, ctx.services().config.request_timeout_ms);
  const wire::CreateTopicsResponse response = co_await create_topics(creating, request);
  for (const auto& topic : response.topics)
    if (topic.error_code == wire::ErrorCode::NONE) audit_topic_on_demand(ctx, topic.name, true);
  const std::string errors = errors_of(response);
  if (errors.empty()) co_return;
  auto note = [&](GroupMachine& machine, Moment now, Effects&) {
    machine.kind<streams::StreamsGroups>().creation_failed(group_id, errors, now);
    return true;
  };
  const MetadataImagePtr image = ctx.services().metadata.image();
  co_await ctx.services().get<BrokerServices>().groups.execute(image, group_id, note);
}

// Returns what keeps the client from creating the missing topics now, or an empty string.
std::string obstacle_to_creation(RequestContext& ctx, const streams::HeartbeatReply& reply) {
  const RequestPermissions permissions(ctx);
  std::string denied;
  for (const streams::InternalTopic* topic : reply.incomplete->missing_topics) {
    if (!permissions.may_create_topic(topic->name)) add_to_list(denied, ", ", topic->name);
  }
  if (!denied.empty()) return fmt::format("Unauthorized to CREATE on topics {}.", denied);
  return reply.creation_errors.empty() ? "" : fmt::format("Creation failed: {}.", reply.creation_errors);
}

void add_to_missing_topics_status(streams::HeartbeatReply& reply, std::string_view text) {
  for (Response::Status& status : *reply.response.status) {
    if (status.status_code != static_cast<std::int8_t>(streams::Status::Code::MISSING_INTERNAL_TOPICS)) continue;
    status.status_detail = reply.keep(fmt::format("{}; {}", status.status_detail, text));
  }
}

streams::MaybeRefusal check(RequestContext& ctx, const Request& request) {
  if (!streams::is_protocol_enabled(ctx.services().config, ctx.image())) {
    return ApiError(ErrorCode::UNSUPPORTED_VERSION);
  }
  if (!ctx.may_access_group(StoredGroupView(request.group_id))) {
    return ApiError(ErrorCode::GROUP_AUTHORIZATION_FAILED);
  }
  if (auto refusal = request.topology ? check_topics(ctx, *request.topology) : std::nullopt) return refusal;
  return streams::check_heartbeat(request);
}

}  // namespace

Task<Response> serve_streams_heartbeat(RequestContext& ctx, const Request& request, CreateTopicsHandler create_topics) {
  if (const auto refusal = check(ctx, request)) co_return refuse(ctx, *refusal);
  const std::string client_host = "/" + ctx.session().client_host;
  const streams::HeartbeatCommand command{request, ctx.api_version, ctx.client_id, client_host};
  auto decide = [&command](GroupMachine& machine, Moment now, Effects& effects) {
    return machine.kind<streams::StreamsGroups>().heartbeat(command, now, effects);
  };
  const MetadataImagePtr image = ctx.services().metadata.image();
  const auto outcome = co_await ctx.services().get<BrokerServices>().groups.execute(image, request.group_id, decide);
  if (outcome.error != ErrorCode::NONE) co_return refuse(ctx, explain_coordinator_error(outcome.error));
  ctx.keep_alive(outcome.value);
  streams::HeartbeatReply& reply = *outcome.value;
  reply.response.error_code = ctx.services().get<BrokerServices>().groups.heartbeat_error(
      reply.response.error_code, request.group_id, request.member_epoch, ctx.session().tenant != nullptr);
  if (reply.incomplete != nullptr) {
    co_await load_cluster_verdict(ctx, auth::Operation::CREATE);
    for (const streams::InternalTopic* topic : reply.incomplete->missing_topics) {
      co_await load_topic_verdict(ctx, auth::Operation::CREATE, topic->name);
      co_await load_topic_verdict(ctx, auth::Operation::DESCRIBE_CONFIGS, topic->name);
    }
    const std::string obstacle = obstacle_to_creation(ctx, reply);
    if (obstacle.empty()) {
      co_await create_missing_topics(ctx, request.group_id, *reply.incomplete, create_topics);
    } else {
      add_to_missing_topics_status(reply, obstacle);
    }
  }
  co_return std::move(reply.response);
}

// StreamsGroupHeartbeat (API key 88): a member joins, stays in or leaves a streams group, and gets its tasks
// (KIP-1071).  Versions 0-1.  Creates the internal topics of the topology.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  return serve_streams_heartbeat(ctx, request, create_topics_handler::handle);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::streams_group_heartbeat_handler
