#include "server/request/request_audit.h"

#include <map>
#include <memory>
#include <optional>

#include <fmt/format.h>

#include "server/request/encode_response.h"
#include "server/request/large_request.h"
#include "server/request/requested_changes.h"
#include "server/request/services.h"
#include "server/tenancy/audit/audit_log.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "server/tenancy/tenant/tenant_session.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

AuditActor actor_of(RequestContext& ctx) {
  const Session& session = ctx.session();
  return {session.principal,     session.client_host,
          session.listener_name, ctx.client_id,
          session.tenant,        session.tenancy != nullptr && session.tenancy->delegated_from != nullptr};
}

// Returns null unless the client is one of the operator, and the tenants are known.
const TenantSet* tenants_of_staff(RequestContext& ctx) {
  return is_staff(ctx) ? ctx.services().tenants->current() : nullptr;
}

// A change that has timed out may still be made.
AuditChange::Class class_of(const RequestedChange& change) {
  using enum AuditChange::Class;
  if (!change.outcome || change.outcome == wire::ErrorCode::REQUEST_TIMED_OUT) return limited;
  if (change.outcome != wire::ErrorCode::NONE) return refused;
  const bool is_of_settings =
      change.api == wire::ApiKey::ALTER_CONFIGS || change.api == wire::ApiKey::INCREMENTAL_ALTER_CONFIGS;
  return change.type == "Group" && !is_of_settings ? limited : made;
}

// Clients repeat their request until the topic exists.
AuditChange creation_on_demand(const Tenant* owner, std::string_view stored, std::optional<wire::ErrorCode> outcome) {
  const bool is_created = outcome == wire::ErrorCode::NONE;
  const std::string_view failure = outcome ? wire::name(*outcome) : "UNKNOWN";
  return {.request = wire::name(wire::ApiKey::CREATE_TOPICS),
          .type = "Topic",
          .name = owner == nullptr ? stored : owner->to_client(stored),
          .details = "on demand",
          .outcome = is_created ? "SUCCESS" : failure,
          .owner = owner,
          .line_class = is_created ? AuditChange::Class::made : AuditChange::Class::limited,
          .is_routine = !is_created};
}

void log_change(AuditLog& audit, const AuditActor& actor, const TenantSet* tenants, const RequestedChange& requested) {
  AuditChange change{.request = wire::name(requested.api),
                     .type = requested.type,
                     .name = requested.name,
                     .details = requested.details,
                     .outcome = requested.outcome ? wire::name(*requested.outcome) : "UNKNOWN",
                     .owner = actor.tenant,
                     .line_class = class_of(requested),
                     .is_routine = requested.api == wire::ApiKey::DELETE_RECORDS};
  if (requested.outcome == wire::ErrorCode::NONE) change.outcome = "SUCCESS";
  std::string with_tenant;
  if (actor.tenant == nullptr && !requested.tenant.empty()) {
    change.owner = tenants == nullptr ? nullptr : tenants->find(requested.tenant).get();
    if (change.owner == nullptr) change.name = with_tenant = fmt::format("{}@{}", requested.name, requested.tenant);
  } else if (tenants != nullptr && (change.type == "Topic" || change.type == "Group")) {
    change.owner = tenants->owner_of(change.name).get();
    if (change.owner != nullptr) change.name = change.owner->to_client(change.name);
  }
  audit.changed(actor, change);
}

}  // namespace

bool has_changes_to_audit(RequestContext& ctx) {
  return makes_audited_changes(ctx.api_key) && !ctx.session().is_forwarded;
}

PendingResponse audit_changes(RequestContext& ctx, ByteView body, PendingResponse finish) {
  auto response = co_await finish;
  // Both can be replaced while the pool works.
  const std::shared_ptr<const Tenant> tenant =
      ctx.session().tenant == nullptr ? nullptr : ctx.session().tenancy->tenant;
  std::optional<TenantSet> tenants;
  if (const TenantSet* const current = tenants_of_staff(ctx)) tenants = *current;
  const AuditActor actor = actor_of(ctx);
  const EncodedExchange exchange{ctx.api_key, ctx.api_version, body, body_of_response(ctx, response),
                                 ctx.decoded_bytes_max()};
  const std::function<void()> log = [&] {
    visit_changes(exchange, [&](const RequestedChange& change) {
      log_change(ctx.services().audit, actor, tenants ? &*tenants : nullptr, change);
    });
  };
  constexpr std::size_t kBytesOnShardMax = 4096;  // Some hundred lines at most.
  if (body.size() + exchange.response.value_or(ByteView()).size() > kBytesOnShardMax) {
    co_await run_for_client(ctx, log);
  } else {
    log();
  }
  co_return response;
}

void audit_topic_on_demand(RequestContext& ctx, std::string_view stored, bool is_created) {
  const TenantSet* const tenants = tenants_of_staff(ctx);
  const Tenant* const owner = tenants == nullptr ? ctx.session().tenant : tenants->owner_of(stored).get();
  const auto outcome = is_created ? std::optional(wire::ErrorCode::NONE) : std::nullopt;
  ctx.services().audit.changed(actor_of(ctx), creation_on_demand(owner, stored, outcome));
}

std::function<void(std::string_view, std::optional<wire::ErrorCode>)> audit_topics_later(
    RequestContext& ctx, std::span<const StoredTopic> topics) {
  std::map<std::string, std::shared_ptr<const Tenant>, std::less<>> owners;
  if (const TenantSet* const tenants = tenants_of_staff(ctx))
    for (const StoredTopic& topic : topics) owners.emplace(topic.name, tenants->owner_of(topic.name));
  const Session& session = ctx.session();
  return [&audit = ctx.services().audit, owners = std::move(owners), principal = session.principal,
          host = session.client_host, listener = session.listener_name,
          client_id = std::string(ctx.client_id)](std::string_view stored, std::optional<wire::ErrorCode> outcome) {
    const auto found = owners.find(stored);
    const Tenant* const owner = found == owners.end() ? nullptr : found->second.get();
    audit.changed({principal, host, listener, client_id}, creation_on_demand(owner, stored, outcome));
  };
}

bool is_staff(RequestContext& ctx) {
  return ctx.services().tenants != nullptr && ctx.session().tenant == nullptr && !ctx.session().is_controller_listener;
}

void audit_staff_read(RequestContext& ctx, std::string_view stored) {
  const TenantSet* const tenants = tenants_of_staff(ctx);
  if (const auto owner = tenants == nullptr ? nullptr : tenants->owner_of(stored))
    ctx.services().audit.staff_read(actor_of(ctx), *owner, owner->to_client(stored));
}

void audit_schema_change(RequestContext& ctx, std::string_view method, std::string_view target, int status) {
  const bool is_made = status == 200;
  const std::string outcome = is_made ? "NONE" : "HTTP_" + std::to_string(status);
  ctx.services().audit.changed(actor_of(ctx),
                               {.request = method,
                                .type = "SchemaRegistry",
                                .name = target,
                                .outcome = outcome,
                                .owner = ctx.session().tenant,
                                .line_class = is_made ? AuditChange::Class::made : AuditChange::Class::refused});
}

}  // namespace muir::server
