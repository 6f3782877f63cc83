#include "server/request/large_request.h"

#include "server/request/services.h"
#include "server/runtime/pool.h"
#include "server/tenancy/quota/client_throttle.h"

namespace muir::server {

bool is_large(const RequestContext& ctx) {
  constexpr std::size_t kPausesMax = 3;
  const bool has_large_body = ctx.request_bytes > kSmallBodyBytesMax && ctx.api_key != wire::ApiKey::PRODUCE;
  return ctx.budget.pauses() > kPausesMax || has_large_body || ctx.has_large_response;
}

Task<void> run_for_client(RequestContext& ctx, std::function<void()> work) {
  // After a wait the thread may work for another client, or for none.
  CpuAccount::enter(payer_of(ctx.session().throttle));
  co_await ctx.services().request_pool.run_paid(std::move(work));
}

Task<void> run_in_background_if_large(RequestContext& ctx, std::function<void()> work) {
  if (!is_large(ctx)) {
    work();
    co_return;
  }
  co_await run_for_client(ctx, std::move(work));
}

Task<Result<EncodedResponse>> encode_in_background(RequestContext& ctx,
                                                   std::function<Result<EncodedResponse>()> encode) {
  Result<EncodedResponse> result;
  const auto keep_result = [&] { result = encode(); };
  co_await run_for_client(ctx, keep_result);
  co_return result;
}

}  // namespace muir::server
