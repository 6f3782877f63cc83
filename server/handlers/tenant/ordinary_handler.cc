#include "server/handlers/tenant/ordinary_handler.h"

#include <utility>

#include "server/handlers/steps/effective_config.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/services.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {

ApiErrorView not_authorized(RequestContext& ctx, wire::ErrorCode error, std::optional<std::string_view> message) {
  return {error, ctx.session().tenant->is_active() ? message : kTenantSuspended};
}

BrokerAdmission::BrokerAdmission(RequestContext& ctx)
    : inherited(inherited_values(effective_config(ctx))),
      rules{ctx.session().tenant->settings(), inherited},
      allowance(*ctx.session().tenant, [&metadata = ctx.services().metadata] { return metadata.image(); }) {}

ApiErrorView kept_refusal(RequestContext& ctx, MaybeTopicRefusal refusal) {
  return refusal ? ApiErrorView{refusal->code, ctx.keep(std::move(refusal->message))} : ApiErrorView{};
}

}  // namespace muir::server
