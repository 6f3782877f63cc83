#include "server/handlers/steps/forward.h"

#include <algorithm>
#include <cstdint>

#include "server/broker/tenants/tenant_store.h"
#include "server/config/authorizer_config.h"
#include "server/errors/quorum_errc.h"
#include "server/handlers/steps/deletion_requests.h"
#include "server/kraft/channel/node_services.h"
#include "server/request/api_permissions.h"
#include "server/request/authorizers/forwarded_token.h"
#include "server/request/client_proof.h"
#include "server/request/enveloped_session.h"
#include "server/request/tenancy.h"
#include "server/request/verdicts.h"
#include "server/runtime/listener_shard.h"
#include "server/tenancy/tenant/tenant_cache.h"

namespace muir::server {

using auth::Operation;

namespace {

// Limits how long a response waits until this broker has applied the controller's decision.  Without this wait, a
// client that creates a topic and uses it at once could get an error for an unknown topic.  After the limit the
// response is sent anyway, because it is correct.
constexpr std::chrono::milliseconds kPublishPatience{500};
constexpr std::chrono::milliseconds kPartitionsPatienceMax{5000};
constexpr std::chrono::milliseconds kPublishPollInterval{1};

// Partitions are created and deleted on a disk that may be busy, so such a request waits for a third of its time-out.
// That of another broker does not, because its client does not depend on this node, and more requests wait behind it.
std::chrono::milliseconds patience_for(const Session& session, bool changes_partitions,
                                       std::chrono::milliseconds timeout) {
  if (!changes_partitions || session.is_controller_listener) return kPublishPatience;
  return std::clamp(timeout / 3, kPublishPatience, kPartitionsPatienceMax);
}

bool changes_access(wire::ApiKey api) {
  return api == wire::ApiKey::CREATE_ACLS || api == wire::ApiKey::DELETE_ACLS ||
         api == wire::ApiKey::ALTER_USER_SCRAM_CREDENTIALS || api == wire::ApiKey::ALTER_CLIENT_QUOTAS;
}

// The controller knows neither the users of a tenant nor its ACLs.  The tenant's own store decides about those.  All
// else has been authorized by this broker, which sends it as a request of its own.
Task<Result<ControllerReply>> decide_for_tenant(RequestContext& ctx, ControllerMessages messages,
                                                ControllerRequest surroundings) {
  Services& services = ctx.services();
  if (!changes_access(messages.elsewhere.api_key()))
    co_return co_await services.get<NodeServices>().controller.send(messages, surroundings);
  TenantStore& store = services.get<TenantStore>();
  const std::string tenant = ctx.session().tenant->name();
  co_await prepare_to_change_access(ctx, tenant, messages.elsewhere.api_key());
  const auto change = [&] { return store.change_access(tenant, messages.here, surroundings); };
  auto texts = co_await call(*services.shards.front(), change);
  if (!texts) co_return texts.error();
  co_return ControllerReply{std::make_shared<const KeptTexts>(std::move(*texts)), std::nullopt};
}

// The controller's authorizer needs the token to get the client's grants.
std::string_view token_to_forward(RequestContext& ctx) {
  const Session& session = ctx.session();
  if (session.access_token == nullptr || !has_oauth_principals(ctx.services().config.given())) return {};
  return ctx.keep(encode_forwarded_token(*session.access_token, session.principal.name));
}

Task<Result<ControllerReply>> decide(RequestContext& ctx, ControllerMessages messages, ControllerRequest surroundings) {
  const Session& session = ctx.session();
  if (session.tenant != nullptr) return decide_for_tenant(ctx, messages, surroundings);
  ControllerChannel& controller = ctx.services().get<NodeServices>().controller;
  // A controller that is not active refuses: the broker or the tool then asks the active one.
  if (session.is_controller_listener) return controller.decide(messages, surroundings);
  RemoteController::Client client{session.principal, session.client_host, ctx.client_id, token_to_forward(ctx)};
  const bool with_credentials = ends_with_credentials(session, closes_on_removal(ctx.services()));
  if (session.proof != nullptr && (with_credentials || session.proof->password))
    client.proof = ctx.keep(session.proof->encode(with_credentials));
  return controller.forward(messages, surroundings, client);
}

// The listener shard must not wait for the first shard, which may wait for a disk.  It gets each image last, so it
// watches its own.
Task<void> until_published(RequestContext& ctx, Offset end, std::chrono::milliseconds patience) {
  Services& services = ctx.services();
  if (!is_listener_shard(*Shard::current())) {
    const auto wait = [&services, end, patience] {
      return services.get<NodeServices>().publisher.until_published(end, patience);
    };
    co_return co_await call(*services.shards.front(), wait);
  }
  if (ctx.api_key == wire::ApiKey::BROKER_HEARTBEAT || ctx.api_key == wire::ApiKey::ALTER_PARTITION) co_return;
  const Instant deadline = services.clock.now() + patience;
  while (services.metadata.image()->last_offset + 1 < end && services.clock.now() < deadline)
    co_await sleep_until(services.clock.now() + kPublishPollInterval);
}

}  // namespace

// For a tenant, `state` has its users and ACLs, and its store has published all changes on the calling shard.
bool RequestPermissions::hold_in(const MetadataImage& state) const {
  const Session& session = ctx_.session();
  if (session.tenant == nullptr && !removed_from_cluster(state, session, closes_on_removal(ctx_.services())).empty())
    return false;
  if (!changes_access(ctx_.api_key)) return true;
  const auth::Authorizer* authorizer = &ctx_.authorizer();
  if (session.tenant != nullptr) {
    const TenantSet& tenants = *ctx_.services().tenants->current();
    if (!lost_admission(tenants, session, &session.principal).empty()) return false;
    if (has_users_of_tenant(session) && session.proof && session.proof->password &&
        !session.proof->password->holds_in(state.scram))
      return false;
    authorizer = &tenants.find(session.tenant->name())->authorizer();
  }
  const Operation operation = permissions_of(ctx_.api_key).cluster;
  return authorizer->is_remote() ||
         authorizer->decide(state.acls.index(), {session.principal, session.client_host}, operation, auth::kCluster);
}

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
  return may(Operation::ALTER_CONFIGS, resource_of_settings(type, name));
}

Task<Result<void>> forward(RequestContext& ctx, ControllerMessages messages,
                           const std::set<std::string, std::less<>>* unknown_hosts, RequestMutations* mutations,
                           std::chrono::milliseconds timeout) {
  if (is_abandoned(ctx)) co_return std::make_error_code(std::errc::operation_canceled);  // The client sends it again.
  const RequestPermissions permissions(ctx);
  ControllerRequest surroundings;
  surroundings.api_version = ctx.api_version;
  surroundings.is_forwarded = ctx.session().is_forwarded || !ctx.session().is_controller_listener;
  surroundings.permissions = &permissions;
  surroundings.unknown_hosts = unknown_hosts;
  surroundings.mutation_quota = mutations;
  surroundings.principal = &ctx.session().principal;
  auto reply = co_await decide(ctx, messages, surroundings);
  if (mutations != nullptr) {
    const Instant now = ctx.services().clock.now();
    ctx.throttle_time_ms = static_cast<std::int32_t>(std::min<std::int64_t>(mutations->throttle_ms(now), INT32_MAX));
  }
  const bool needs_other_controller =
      !reply && (reply.error() == QuorumErrc::not_leader || reply.error() == QuorumErrc::log_failed);
  if (needs_other_controller && ctx.session().is_forwarded)
    static_cast<EnvelopedSession&>(ctx.session()).must_be_sent_again = true;
  if (!reply) co_return reply.error();
  if (reply->end)
    co_await until_published(ctx, *reply->end, patience_for(ctx.session(), mutations != nullptr, timeout));
  ctx.keep_alive(std::move(reply->memory));
  co_return ok();
}

}  // namespace muir::server
