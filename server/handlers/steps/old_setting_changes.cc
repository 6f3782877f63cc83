#include "server/handlers/steps/old_setting_changes.h"

#include "server/request/services.h"
#include "server/request/tenant_field.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"

namespace muir::server {

bool accepts_old_settings(RequestContext& ctx) { return ctx.services().config.value(kOldClientsKey) == "true"; }

std::optional<std::string_view> adapt_old_setting(RequestContext& ctx, std::string_view resource, std::string_view key,
                                                  std::string_view value) {
  static thread_local LogRateLimiter limiter;
  constexpr std::size_t kLoggedBytesMax = 300;
  auto raised = raised_value(key, value);
  if (limiter.admits(ctx.services().clock.now())) {
    log_warn("Request has a setting that is not valid since Kafka 4",
             field("resource", resource.substr(0, kLoggedBytesMax)), field("key", key),
             field("read_as", raised.value_or("dropped")), field("client", ctx.session().client()),
             tenant_field(ctx.session()), field("not_logged_before", limiter.left_out()));
  }
  return raised ? std::optional(ctx.keep(std::move(*raised))) : std::nullopt;
}

}  // namespace muir::server
