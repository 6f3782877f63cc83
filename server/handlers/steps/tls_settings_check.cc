#include "server/handlers/steps/tls_settings_check.h"

#include "server/config/reconfiguration.h"
#include "server/net/current_tls.h"
#include "server/net/tls_change.h"
#include "server/request/request_context.h"
#include "server/request/services.h"
#include "server/runtime/pool.h"

namespace muir::server {

using wire::ErrorCode;

Task<std::optional<ApiError>> check_tls(RequestContext& ctx, BrokerConfig wanted) {
  const Services& services = ctx.services();
  if (services.get<CurrentTls>().is_empty()) co_return std::nullopt;
  const auto fits = co_await services.pool.run([&]() -> ConfigResult<> {
    const TlsChange change(wanted, services.get<CurrentTls>(), services.clock, TlsChange::Occasion::request);
    if (change.refusals().empty()) return {};
    const TlsChange::Refusal& first = change.refusals().front();
    return refuse_stores(first.is_unreadable ? "org.apache.kafka.common.KafkaException"
                                             : "org.apache.kafka.common.config.ConfigException",
                         first.why);
  });
  if (fits) co_return std::nullopt;
  co_return ApiError(ErrorCode::INVALID_REQUEST, fits.error().message);
}

}  // namespace muir::server
