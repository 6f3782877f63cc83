#include "server/proxy/access/request_access.h"

#include "server/proxy/access/api_check.h"
#include "server/request/request_audit.h"
#include "server/request/services.h"

namespace muir::server {

RequestAccess::RequestAccess(RequestContext& ctx, AccessServices& services) : ctx_(ctx), services_(services) {}

RequestAccess::~RequestAccess() = default;

bool RequestAccess::is_needed(RequestContext& ctx) {
  const bool is_fetch = ctx.api_key == wire::ApiKey::FETCH || ctx.api_key == wire::ApiKey::SHARE_FETCH;
  if (is_fetch && is_staff(ctx)) return true;  // The audit log needs the names of its topics.
  return ctx.session().tenant != nullptr || ctx.services().authorizer.is_configured();
}

bool RequestAccess::is_offered(wire::ApiKey api, bool has_tenant) {
  return api_row(api).audience >= (has_tenant ? Audience::everybody : Audience::operators);
}

Task<bool> RequestAccess::restrict(wire::AnyMessage& request) {
  const CheckedRequest checked{ctx_, services_, api_rule(ctx_.api_key), request};
  check_ = checked.rule.make_check != nullptr ? checked.rule.make_check(checked) : std::make_unique<ApiCheck>(checked);
  return check_->restrict();
}

wire::AnyMessage RequestAccess::refusal() { return check_->take_response(); }

Task<void> RequestAccess::complete(wire::AnyMessage& response) { return check_->complete(response); }

bool RequestAccess::has_refused() const { return check_->has_refused(); }

}  // namespace muir::server
