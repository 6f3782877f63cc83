// Metadata, CreateTopics, CreatePartitions and DeleteTopics for tenants: their ACLs, defaults, rules and limits.
#include <algorithm>
#include <map>
#include <memory>

#include "server/handlers/steps/forward.h"
#include "server/handlers/steps/streams_heartbeat.h"
#include "server/handlers/tenant/ordinary_handler.h"
#include "server/handlers/tenant/tenant_apis.h"
#include "server/request/request_audit.h"
#include "server/request/serve.h"
#include "server/request/tenant_capacity.h"
#include "server/runtime/log.h"
#include "server/tenancy/tenant/encryption_check.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;
using NewTopic = TopicAdmission::NewTopic;

// Returns the refusal of all new partitions while a broker cannot encrypt them.  Only the log names that broker.
MaybeTopicRefusal refusal_to_store(RequestContext& ctx) {
  const Tenant& tenant = *ctx.session().tenant;
  if (!tenant.settings().is_encrypted) return std::nullopt;
  const auto checked = check_can_encrypt(ctx.image(), ctx.services().config, tenant.name());
  if (checked) return std::nullopt;
  log_warn("Refused topics of a tenant", field("tenant", tenant.name()), field("why", checked.error().message));
  return TopicRefusal{"Records cannot be encrypted at the moment."};
}

// The topics or partitions that one request adds.  Owner: that request.
struct Growth {
  ApiErrorView admit(NewTopic& topic) {
    if (!RequestPermissions(ctx).may_create_topic(topic.name))
      return not_authorized(ctx, ErrorCode::TOPIC_AUTHORIZATION_FAILED, "Authorization failed.");
    if (ctx.image().topics.find(StoredTopicView(topic.name)) != nullptr)
      return {ErrorCode::TOPIC_ALREADY_EXISTS, ctx.keep(fmt::format("Topic '{}' already exists.", topic.name))};
    auto refusal = admission.rules.admit(topic);
    if (!refusal) refusal = admission.allowance.take(topic, ctx.services().config.num_partitions);
    if (!refusal) refusal = unstorable;
    if (!refusal && is_automatic && !admit_automatic_topic(ctx))
      return {ErrorCode::THROTTLING_QUOTA_EXCEEDED, "This cluster is above its limit max.topic.mutations.per.second."};
    return kept_refusal(ctx, std::move(refusal));
  }

  ApiErrorView admit(const wire::CreatePartitionsRequest::CreatePartitionsTopic& topic) {
    if (!RequestPermissions(ctx).may_alter_topic(topic.name))
      return not_authorized(ctx, ErrorCode::TOPIC_AUTHORIZATION_FAILED, std::nullopt);
    const TopicImage* const found = ctx.image().topics.find(StoredTopicView(topic.name));
    if (found == nullptr) return {ErrorCode::UNKNOWN_TOPIC_OR_PARTITION};
    const std::int64_t more = topic.count - std::ssize(found->partitions);
    if (more <= 0) return {};
    auto refusal = unstorable ? unstorable : admission.rules.admit_growth(topic.count, topic.assignments.has_value());
    if (!refusal) refusal = admission.allowance.take({0, more}, 0);
    counts[topic.name] = static_cast<std::size_t>(topic.count);
    return kept_refusal(ctx, std::move(refusal));
  }

  RequestContext& ctx;
  const bool is_automatic;
  BrokerAdmission admission{ctx};
  const MaybeTopicRefusal unstorable = refusal_to_store(ctx);
  std::map<std::string_view, std::size_t> counts{};  // The new numbers of partitions of existing topics.
};

// Serves CreateTopics or CreatePartitions.  `kResults` is the list of the response.
template <class Request, auto kResults, bool kIsAutomatic = false>
Task<ControllerResponse<Request>> grow(RequestContext& ctx, const Request& request) {
  Growth growth{ctx, kIsAutomatic};
  Request allowed{.timeout_ms = request.timeout_ms, .validate_only = request.validate_only};
  std::map<std::string_view, ApiErrorView> refused;
  for (const auto& topic : request.topics) {
    std::size_t work = 2;
    if constexpr (requires { topic.configs; }) work += topic.configs.size();
    if (ctx.budget.is_spent(work)) co_await ctx.budget.next();
    if (const ApiErrorView refusal = growth.admit(allowed.topics.emplace_back(topic)))
      refused.emplace(topic.name, refusal);
  }
  std::erase_if(allowed.topics, [&refused](const auto& topic) { return refused.contains(topic.name); });
  ControllerResponse<Request> response;
  if (!allowed.topics.empty()) response = co_await handle(ctx, allowed);
  for (auto& result : response.*kResults) {
    if (result.error_code != ErrorCode::NONE) continue;
    if (!request.validate_only) growth.admission.allowance.expect_partitions(result.name, growth.counts[result.name]);
    if constexpr (requires { result.configs; }) {
      if (RequestPermissions(ctx).may_describe_topic_configs(result.name)) continue;
      result = {.name = result.name, .topic_id = result.topic_id, .error_message = result.error_message};
      if (ctx.api_version >= 5) result.topic_config_error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    }
  }
  co_await growth.admission.allowance.until_counted(ctx.services().shards);
  for (const auto& [name, refusal] : refused) {
    (response.*kResults).push_back({.name = name});
    refusal.set_in((response.*kResults).back());
  }
  co_return response;
}

constexpr auto kCreateTopics = grow<wire::CreateTopicsRequest, &wire::CreateTopicsResponse::topics>;
constexpr auto kCreateOnDemand = grow<wire::CreateTopicsRequest, &wire::CreateTopicsResponse::topics, true>;
constexpr auto kCreatePartitions = grow<wire::CreatePartitionsRequest, &wire::CreatePartitionsResponse::results>;

// Topics are created on demand in the same way as by CreateTopics, so that the same limits apply.
Task<wire::MetadataResponse> metadata(RequestContext& ctx, const wire::MetadataRequest& request) {
  wire::MetadataRequest without_creation = request;
  without_creation.allow_auto_topic_creation = false;
  wire::MetadataResponse response = co_await handle(ctx, without_creation);
  const bool may_create = request.allow_auto_topic_creation && ctx.services().config.auto_create_topics_enable &&
                          ctx.session().tenant->settings().auto_create_topics_enable;
  wire::CreateTopicsRequest creation;
  for (const auto& topic : response.topics) {
    if (may_create && topic.error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
      creation.topics.push_back(
          {.name = *topic.name, .num_partitions = kUseDefault, .replication_factor = kUseDefault});
  }
  if (creation.topics.empty()) co_return response;
  const wire::CreateTopicsResponse created = co_await kCreateOnDemand(ctx, creation);
  std::map<std::string_view, ErrorCode> refused;
  for (const auto& topic : created.topics) {
    if (topic.error_code == ErrorCode::NONE) audit_topic_on_demand(ctx, topic.name, true);
    if (topic.error_code == ErrorCode::TOPIC_AUTHORIZATION_FAILED || topic.error_code == ErrorCode::POLICY_VIOLATION)
      refused.emplace(topic.name, topic.error_code);
  }
  for (auto& topic : response.topics)
    if (topic.name && refused.contains(*topic.name)) topic.error_code = refused.at(*topic.name);
  co_return response;
}

// The same holds for the internal topics of a streams group.
Task<wire::StreamsGroupHeartbeatResponse> streams_heartbeat(RequestContext& ctx,
                                                            const wire::StreamsGroupHeartbeatRequest& request) {
  return streams_group_heartbeat_handler::serve_streams_heartbeat(ctx, request, kCreateOnDemand);
}

// Returns the result for a topic that the client may not delete, or nothing.  It tells what Kafka tells.
std::optional<wire::DeleteTopicsResponse::DeletableTopicResult> refusal_to_delete(
    RequestContext& ctx, const wire::DeleteTopicsRequest::DeleteTopicState& topic) {
  if (topic.name.has_value() != topic.topic_id.is_zero()) return std::nullopt;  // The controller refuses these.
  wire::DeleteTopicsResponse::DeletableTopicResult result{.name = topic.name, .topic_id = topic.topic_id};
  const TopicImage* const found =
      topic.name ? ctx.image().topics.find(StoredTopicView(*topic.name)) : ctx.find_topic(topic.topic_id);
  if (!topic.name && found == nullptr) {
    result.error_code = ErrorCode::UNKNOWN_TOPIC_ID;
    result.error_message = ctx.keep(*ApiError::with_default_message(result.error_code).message);
    return result;
  }
  const std::string_view name = topic.name ? *topic.name : found->name.name;
  const RequestPermissions permissions(ctx);
  const bool may_describe = permissions.may_describe_topic_to_delete(name);
  if (may_describe && permissions.may_delete_topic(name)) return std::nullopt;
  const bool is_unknown = may_describe && found == nullptr;
  const auto error = is_unknown ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  not_authorized(ctx, error, ctx.keep(*ApiError::with_default_message(error).message)).set_in(result);
  if (may_describe) result.name = name;
  return result;
}

// The broker sends the newest version to the controller, which has the names in the same list as the ids.
Task<wire::DeleteTopicsResponse> delete_topics(RequestContext& ctx, const wire::DeleteTopicsRequest& request) {
  auto topics = request.topics;
  for (const std::string_view name : request.topic_names) topics.push_back({.name = name});
  wire::DeleteTopicsRequest allowed{.timeout_ms = request.timeout_ms};
  wire::DeleteTopicsResponse refused;
  for (const auto& topic : topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const auto refusal = refusal_to_delete(ctx, topic);
    if (refusal) refused.responses.push_back(*refusal);
    if (!refusal) allowed.topics.push_back(topic);
  }
  if (allowed.topics.empty()) co_return refused;
  wire::DeleteTopicsResponse response = co_await handle(ctx, allowed);
  response.responses.insert(response.responses.end(), refused.responses.begin(), refused.responses.end());
  co_return response;
}

}  // namespace

std::vector<Api> tenant_topic_apis() {
  return {make_api<metadata>(Listeners::broker), make_api<kCreateTopics>(Listeners::broker),
          make_api<kCreatePartitions>(Listeners::broker), make_api<delete_topics>(Listeners::broker),
          make_api<streams_heartbeat>(Listeners::broker)};
}

}  // namespace muir::server
