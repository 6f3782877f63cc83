#include "server/handlers/steps/old_setting_changes.h"

#include "server/request/services.h"
#include "server/request/tenant_field.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"

namespace muir::server {

bool accepts_old_settings(RequestContext& ctx) { return ctx.services().config.value(kOldClientsKey) == "true"; }

std::vector<std::string_view> successors_of(std::string_view key) {
  if (key == "message.timestamp.difference.max.ms")
    return {"message.timestamp.after.max.ms", "message.timestamp.before.max.ms"};
  if (key == "log.message.timestamp.difference.max.ms")
    return {"log.message.timestamp.after.max.ms", "log.message.timestamp.before.max.ms"};
  return {};
}

std::optional<std::string_view> adapt_old_setting(RequestContext& ctx, std::string_view resource, std::string_view key,
                                                  std::string_view value) {
  static thread_local LogRateLimiter limiter;
  constexpr std::size_t kLoggedBytesMax = 300;
  auto raised = raised_value(key, value);
  if (limiter.admits(ctx.services().clock.now())) {
    log_warn("Request has a setting that is not valid since Kafka 4",
             field("resource", resource.substr(0, kLoggedBytesMax)), field("key", key),
             field("read_as", raised.value_or(successors_of(key).empty() ? "dropped" : "the limits after and before")),
             field("client", ctx.session().client()), tenant_field(ctx.session()),
             field("not_logged_before", limiter.left_out()));
  }
  return raised ? std::optional(ctx.keep(std::move(*raised))) : std::nullopt;
}

}  // namespace muir::server
