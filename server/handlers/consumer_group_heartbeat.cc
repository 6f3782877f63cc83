#include "server/broker/services/broker_services.h"
#include "server/coordinator/consumer_group/heartbeats.h"
#include "server/coordinator/consumer_group/topic_regex.h"
#include "server/coordinator/host/coordinator_error.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/metadata/state/internal_topics.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "server/tenancy/tenant/owned_topics.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/consumer_group_heartbeat_request.h"
#include "wire/schema/consumer_group_heartbeat_response.h"

namespace muir::server::consumer_group_heartbeat_handler {
namespace {

using consumer::ConsumerGroups;
using wire::ErrorCode;
using Request = wire::ConsumerGroupHeartbeatRequest;
using Response = wire::ConsumerGroupHeartbeatResponse;

Response refuse(ErrorCode error) { return {.error_code = error}; }

Response refuse(RequestContext& ctx, ApiError refusal) {
  // A message repeats strings of the request, and may be too long for its field.
  constexpr std::size_t kMessageBytesMax = 32'767;
  if (!refusal.message || refusal.message->size() > kMessageBytesMax) return refuse(refusal.code);
  return {.error_code = refusal.code, .error_message = ctx.keep(std::move(*refusal.message))};
}

Task<bool> may_describe(RequestContext& ctx, const std::vector<std::string_view>& topics) {
  for (const std::string_view topic : topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    if (!ctx.may_access_topic(StoredTopicView(topic))) co_return false;
  }
  co_return true;
}

// Finds the matching topics that the client may describe, and stores them in the group.  If that fails, a later
// heartbeat tries again.
Task<void> resolve(RequestContext& ctx, std::string_view group_id, consumer::RegexLookup lookup) {
  consumer::TopicNames topics;
  const Tenant* const tenant = ctx.session().tenant;
  const std::string prefix = tenant != nullptr ? tenant->prefix() : "";
  std::vector<const TopicImage*> matching;
  const auto match = [&] {
    const consumer::TopicRegex regex(lookup.regex);
    matching = topics_with_prefix(*lookup.image, prefix);
    std::erase_if(matching, [&regex](const TopicImage* topic) {
      return is_muir_topic(topic->name) || !regex.matches(topic->name.name);
    });
  };
  co_await run_for_client(ctx, match);
  for (const TopicImage* const candidate : matching) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const StoredTopicView topic = candidate->name.view();
    co_await load_topic_verdict(ctx, auth::Operation::DESCRIBE, topic.name);
    if (ctx.owns(topic) && ctx.may_see_topic(auth::Operation::DESCRIBE, topic)) topics.emplace_back(topic.name);
  }
  if (is_abandoned(ctx)) co_return;
  auto decide = [&](GroupMachine& machine, Moment now, Effects& effects) {
    consumer::store_matches(machine.kind<ConsumerGroups>(), group_id, lookup, std::move(topics), now, effects);
    return true;
  };
  co_await ctx.services().get<BrokerServices>().groups.execute(lookup.image, group_id, decide);
}

Response to_response(RequestContext& ctx, consumer::HeartbeatResult result) {
  if (result.refusal) return refuse(ctx, std::move(*result.refusal));
  Response response;
  response.member_id = ctx.keep(std::move(result.member_id));
  response.member_epoch = result.member_epoch;
  response.heartbeat_interval_ms = static_cast<std::int32_t>(result.heartbeat_interval.count());
  if (result.assignment) {
    response.assignment = Response::Assignment{consumer::by_topic<Response::TopicPartitions>(*result.assignment)};
  }
  return response;
}

}  // namespace

// ConsumerGroupHeartbeat (API key 68): joins, keeps alive or removes a member of a consumer group, and returns its
// assignment (KIP-848).  Versions 0-1; regular expressions and ids that the client chooses since 1 (KIP-1082).
Task<Response> handle(RequestContext& ctx, const Request& request) {
  const MetadataImagePtr image = ctx.services().metadata.image();
  if (!consumer::is_enabled(ctx.services().config, *image)) co_return refuse(ErrorCode::UNSUPPORTED_VERSION);
  const StoredGroupView group(request.group_id);
  if (!ctx.may_access_group(group)) co_return refuse(ErrorCode::GROUP_AUTHORIZATION_FAILED);
  if (request.subscribed_topic_names) {
    const bool may = co_await may_describe(ctx, *request.subscribed_topic_names);
    if (!may) co_return refuse(ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  }
  auto refusal = consumer::check_request(request, ctx.api_version, ctx.services().config);
  if (refusal) co_return refuse(ctx, std::move(*refusal));
  // The client chooses how long this takes, up to a second, so it runs on the thread pool.
  std::unique_ptr<const consumer::TopicRegex> regex;
  const std::string_view pattern = request.subscribed_topic_regex.value_or("");
  const auto compile = [&] { regex = std::make_unique<const consumer::TopicRegex>(pattern); };
  if (!pattern.empty()) co_await run_for_client(ctx, compile);
  const std::string host = "/" + ctx.session().client_host;
  auto decide = [&](GroupMachine& machine, Moment now, Effects& effects) {
    return consumer::heartbeat(machine.kind<ConsumerGroups>(), request, {ctx.client_id, host}, now, effects,
                               regex.get());
  };
  auto beat = co_await ctx.services().get<BrokerServices>().groups.execute(image, group.id, decide);
  if (beat.value.lookup) co_await resolve(ctx, group.id, *beat.value.lookup);
  if (beat.error != ErrorCode::NONE) co_return refuse(ctx, explain_coordinator_error(beat.error));
  if (auto& error = beat.value.refusal)
    error->code = ctx.services().get<BrokerServices>().groups.heartbeat_error(
        error->code, request.group_id, request.member_epoch, ctx.session().tenant != nullptr);
  co_return to_response(ctx, std::move(beat.value));
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::consumer_group_heartbeat_handler
