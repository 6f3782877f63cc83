#include "server/handlers/tenant/ordinary_handler.h"

#include <utility>

#include "server/tenancy/tenant/tenant.h"
#include "server/tenancy/tenant/topic_rules.h"

namespace muir::server {

ApiErrorView not_authorized(RequestContext& ctx, wire::ErrorCode error, std::optional<std::string_view> message) {
  return {error, ctx.session().tenant->is_active() ? message : kTenantSuspended};
}

std::optional<ApiErrorView> refusal_of_setting(RequestContext& ctx, std::string_view key,
                                               std::optional<std::string_view> value) {
  auto why = forbidden_topic_setting(key, value);
  if (!why) return std::nullopt;
  return ApiErrorView{wire::ErrorCode::POLICY_VIOLATION, ctx.keep(std::move(*why))};
}

}  // namespace muir::server
