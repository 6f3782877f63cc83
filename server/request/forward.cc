#include "server/request/forward.h"

#include <algorithm>
#include <cstdint>

namespace muir::server {

using auth::Operation;

namespace {

// Limits how long a response waits until this broker has applied the controller's decision.  Without this wait, a
// client that creates a topic and uses it at once could get an error for an unknown topic.  After the limit the
// response is sent anyway, because it is correct.
constexpr std::chrono::milliseconds kPublishPatience{500};

}  // namespace

// A client that may create topics in the whole cluster does not need the permission for the topic.  Only a denial for
// the topic is written to the audit log.
bool RequestPermissions::may_create_topic(std::string_view topic) const {
  return may_cluster_quietly(Operation::CREATE) || may_topic(Operation::CREATE, topic);
}

// A client that may delete every topic may also know which topics exist.
bool RequestPermissions::may_describe_topic_to_delete(std::string_view topic) const {
  return may_cluster_quietly(Operation::DELETE) || may_topic(Operation::DESCRIBE, topic);
}

bool RequestPermissions::may_describe_topic_configs(std::string_view topic) const {
  const auth::Resource resource{auth::ResourceType::TOPIC, topic};
  return ctx_.may_in(*image_, Operation::DESCRIBE_CONFIGS, resource, AuditPurpose::filter);
}

bool RequestPermissions::may_delete_topic(std::string_view topic) const {
  return may_cluster_quietly(Operation::DELETE) || may_topic(Operation::DELETE, topic);
}

bool RequestPermissions::may_alter_topic(std::string_view topic) const { return may_topic(Operation::ALTER, topic); }

bool RequestPermissions::may_alter_configs(ConfigResourceType type, std::string_view name) const {
  constexpr auto kOperation = Operation::ALTER_CONFIGS;
  switch (type) {
    case ConfigResourceType::TOPIC:
      return may_topic(kOperation, name);
    case ConfigResourceType::GROUP:
      return may(kOperation, {auth::ResourceType::GROUP, name});
    default:
      return may(kOperation, auth::kCluster);
  }
}

Task<Result<void>> forward(RequestContext& ctx, ControllerMessages messages,
                           const std::set<std::string, std::less<>>* unknown_hosts, RequestMutations* mutations) {
  const RequestPermissions permissions(ctx);
  ControllerRequest surroundings;
  surroundings.api_version = ctx.api_version;
  surroundings.is_forwarded = ctx.session().is_forwarded || !ctx.session().is_controller_listener;
  surroundings.permissions = &permissions;
  surroundings.unknown_hosts = unknown_hosts;
  surroundings.mutation_quota = mutations;
  surroundings.principal = &ctx.session().principal;
  const RemoteController::Client client{ctx.session().principal, ctx.session().client_host, ctx.client_id};
  // A controller that is not active refuses: the broker or the tool then asks the active one.
  ControllerChannel& controller = ctx.services().node().controller;
  auto deciding = ctx.session().is_controller_listener ? controller.decide(messages, surroundings)
                                                       : controller.forward(messages, surroundings, client);
  auto reply = co_await deciding;
  if (mutations != nullptr) {
    const Instant now = ctx.services().clock.now();
    ctx.throttle_time_ms = static_cast<std::int32_t>(std::min<std::int64_t>(mutations->throttle_ms(now), INT32_MAX));
  }
  if (!reply) co_return reply.error();
  if (reply->end) {
    MetadataPublisher& publisher = ctx.services().node().publisher;
    const Offset end = *reply->end;
    co_await call(*ctx.services().shards.front(),
                  [&publisher, end] { return publisher.until_published(end, kPublishPatience); });
  }
  ctx.keep_alive(std::move(reply->memory));
  co_return ok();
}

}  // namespace muir::server
