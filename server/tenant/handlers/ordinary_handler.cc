#include "server/tenant/handlers/ordinary_handler.h"

#include <fmt/format.h>

#include "server/tenant/broker_keys.h"
#include "server/tenant/tenant.h"

namespace muir::server {

TenantRefusal not_authorized(RequestContext& ctx, wire::ErrorCode error, std::optional<std::string_view> message) {
  return {error, ctx.session().tenant->is_active() ? message : kTenantSuspended};
}

std::optional<TenantRefusal> refusal_of_setting(RequestContext& ctx, std::string_view key,
                                                std::optional<std::string_view> value) {
  if (!is_kept_from_tenants(key, value)) return std::nullopt;
  return TenantRefusal{wire::ErrorCode::POLICY_VIOLATION,
                       ctx.keep(fmt::format("Only the operator of this cluster can set {}.", key))};
}

}  // namespace muir::server
