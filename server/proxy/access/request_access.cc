#include "server/proxy/access/request_access.h"

#include "server/proxy/access/api_check.h"
#include "server/request/request_audit.h"
#include "server/request/services.h"

namespace muir::server {
namespace {

// Refuses an API that has no row, such as one of a newer Kafka release.
class UnknownApiCheck final : private ApiRule, public ApiCheck {
 public:
  UnknownApiCheck(RequestContext& ctx, AccessServices& services, wire::AnyMessage& request)
      : ApiRule{.api = ctx.api_key, .audience = Audience::nobody, .form = {ErrorPlace::top_only}},
        ApiCheck({ctx, services, *this, request}) {}
};

}  // namespace

RequestAccess::RequestAccess(RequestContext& ctx, AccessServices& services) : ctx_(ctx), services_(services) {}

RequestAccess::~RequestAccess() = default;

bool RequestAccess::is_needed(RequestContext& ctx) {
  const bool is_fetch = ctx.api_key == wire::ApiKey::FETCH || ctx.api_key == wire::ApiKey::SHARE_FETCH;
  if (is_fetch && is_staff(ctx)) return true;  // The audit log needs the names of its topics.
  return ctx.session().tenant != nullptr || ctx.services().authorizer.is_configured();
}

bool RequestAccess::is_offered(wire::ApiKey api, bool has_tenant) {
  const ApiRule* const rule = find_api_rule(api);
  return rule != nullptr &&
         (rule->audience == Audience::everybody || (rule->audience == Audience::operators && !has_tenant));
}

Task<bool> RequestAccess::restrict(wire::AnyMessage& request) {
  if (const ApiRule* const rule = find_api_rule(ctx_.api_key)) {
    const CheckedRequest checked{ctx_, services_, *rule, request};
    check_ = rule->make_check != nullptr ? rule->make_check(checked) : std::make_unique<ApiCheck>(checked);
  } else {
    check_ = std::make_unique<UnknownApiCheck>(ctx_, services_, request);
  }
  return check_->restrict();
}

wire::AnyMessage RequestAccess::refusal() { return check_->take_response(); }

Task<void> RequestAccess::complete(wire::AnyMessage& response) { return check_->complete(response); }

bool RequestAccess::has_refused() const { return check_->has_refused(); }

}  // namespace muir::server
