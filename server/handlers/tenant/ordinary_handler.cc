#include "server/handlers/tenant/ordinary_handler.h"

#include <utility>

#include "server/handlers/steps/effective_config.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/services.h"
#include "server/tenancy/tenant/tenant.h"
#include "server/tenancy/tenant/topic_rules.h"

namespace muir::server {

ApiErrorView not_authorized(RequestContext& ctx, wire::ErrorCode error, std::optional<std::string_view> message) {
  return {error, ctx.session().tenant->is_active() ? message : kTenantSuspended};
}

std::optional<ApiErrorView> kept_refusal(RequestContext& ctx, MaybeTopicRefusal refusal) {
  if (!refusal) return std::nullopt;
  return ApiErrorView{refusal->code, ctx.keep(std::move(refusal->message))};
}

InheritedValues inherited_by_tenant(RequestContext& ctx) { return inherited_values(effective_config(ctx)); }

MetadataAllowance allowance_of_tenant(RequestContext& ctx) {
  return {*ctx.session().tenant, [&metadata = ctx.services().metadata] { return metadata.image(); }};
}

}  // namespace muir::server
