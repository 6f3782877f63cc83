#include "server/request/throttle.h"

#include <algorithm>
#include <limits>

#include "server/request/services.h"
#include "server/request/tenant_capacity.h"
#include "server/tenancy/quota/client_throttle.h"

namespace muir::server {
namespace {

using Part = ClientThrottle::Part;

// Limits how long the response to a Fetch waits for the limit of its tenant.  Consumers time out after 30 seconds.
constexpr std::chrono::seconds kFetchDelayMax{2};

// Returns processor time in the unit of request quotas: a second of one thread is 100.
double percent(std::chrono::nanoseconds spent) { return static_cast<double>(spent.count()) * 100 / 1e9; }

Task<std::int64_t> count_time(RequestContext& ctx) {
  const Part part = ctx.throttle->request();
  if (!part) co_return 0;
  co_return co_await part.record(percent(ctx.throttle->take_time()));
}

Task<std::int64_t> count_bytes(Part part, double bytes) {
  if (!part) co_return 0;
  const std::int64_t throttle_ms = co_await part.record(bytes);
  co_return std::min(throttle_ms, part.throttle_ms_max);
}

// Returns the tenant's limit for Fetch responses, or null if there is none.
RateLimit* fetch_limit_of_tenant(const RequestContext& ctx) {
  TenantShare* const share = ctx.throttle->tenant_share();
  return share != nullptr && share->budget().fetch.rate() > 0 ? &share->budget().fetch : nullptr;
}

// Returns for how many more milliseconds the limits of its tenant throttle the client.
std::int32_t throttled_by_tenant_ms(RequestContext& ctx) {
  const Instant until = ctx.throttle->throttled_by_tenant_until;
  if (until == Instant{}) return 0;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - ctx.services().clock.now());
  return static_cast<std::int32_t>(std::max<std::int64_t>(0, left.count()));
}

// Waits until the limit has room for a response, so that the consumers of a tenant take turns.  Returns false, and
// takes nothing, if the response may be refused and that would last too long.
Task<bool> wait_to_send(RequestContext& ctx, RateLimit& limit, double bytes, bool may_refuse) {
  const Clock& clock = ctx.services().clock;
  const Instant now = clock.now();
  auto turn = limit.reserve(bytes, now, may_refuse ? now + kFetchDelayMax : Instant::max());
  if (!turn) {
    throttle_for_tenant(ctx.session(), limit.debt(now), now);
    co_return false;
  }
  const auto until = [&turn, now] { return std::min(turn->begins, now + kTenantWaitMax); };
  bool is_reserved = true;
  while (is_reserved && clock.now() < until() && !ctx.session().is_closed) {
    co_await sleep_until(std::min(until(), clock.now() + kTenantCheckInterval));
    is_reserved = limit.update(*turn, clock.now());
  }
  CpuAccount::enter(ctx.throttle->payer());
  if (is_reserved) throttle_for_tenant(ctx.session(), turn->paid - now, until());
  co_return true;
}

// Throttles the client for the longer of two times, and records this for the quota that caused it.  Returns the time.
Task<std::int32_t> hold_up(RequestContext& ctx, std::int64_t time_ms, Part other, std::int64_t other_ms) {
  const std::int64_t throttle_ms = std::max(time_ms, other_ms);
  if (throttle_ms <= 0) co_return 0;
  const Part because = other_ms > time_ms ? other : ctx.throttle->request();
  if (because) co_await because.throttled(throttle_ms);
  Session& session = ctx.session();
  const Instant until = ctx.services().clock.now() + std::chrono::milliseconds(throttle_ms);
  session.muted_until = std::max(session.muted_until, until);
  co_return static_cast<std::int32_t>(std::min<std::int64_t>(throttle_ms, std::numeric_limits<std::int32_t>::max()));
}

}  // namespace

Task<std::int32_t> throttle_request(RequestContext& ctx) {
  if (ctx.is_counted) co_return ctx.throttle_time_ms;
  const std::int64_t time_ms = co_await count_time(ctx);
  const Part none;
  const std::int32_t throttle_ms = co_await hold_up(ctx, time_ms, none, ctx.throttle_time_ms);
  co_return std::max(throttle_ms, throttled_by_tenant_ms(ctx));
}

Task<std::int32_t> throttle_produce(RequestContext& ctx, bool has_response) {
  const Part part = ctx.throttle->produce();
  const std::int64_t bytes_ms = co_await count_bytes(part, static_cast<double>(ctx.request_bytes));
  std::int64_t time_ms = 0;
  if (has_response) time_ms = co_await count_time(ctx);
  const std::int32_t throttle_ms = co_await hold_up(ctx, time_ms, part, bytes_ms);
  co_return std::max(throttle_ms, throttled_by_tenant_ms(ctx));
}

Task<bool> may_respond_to_fetch(RequestContext& ctx, std::uint64_t response_bytes) {
  ctx.is_counted = true;
  const Part part = ctx.throttle->fetch();
  const auto bytes = static_cast<double>(response_bytes);
  const std::int64_t time_ms = co_await count_time(ctx);
  const std::int64_t bytes_ms = co_await count_bytes(part, bytes);
  const std::int32_t throttle_ms = co_await hold_up(ctx, time_ms, part, bytes_ms);
  bool may_respond = throttle_ms == 0;
  RateLimit* const of_tenant = fetch_limit_of_tenant(ctx);
  if (may_respond && of_tenant != nullptr) may_respond = co_await wait_to_send(ctx, *of_tenant, bytes, true);
  if (!may_respond && part) co_await part.take_back(bytes);
  ctx.throttle_time_ms = std::max(throttle_ms, throttled_by_tenant_ms(ctx));
  co_return may_respond;
}

Task<std::int32_t> throttle_fetched(RequestContext& ctx, std::uint64_t response_bytes) {
  const Part part = ctx.throttle->fetch();
  const auto bytes = static_cast<double>(response_bytes);
  const std::int64_t time_ms = co_await count_time(ctx);
  const std::int64_t bytes_ms = co_await count_bytes(part, bytes);
  if (RateLimit* const of_tenant = fetch_limit_of_tenant(ctx)) co_await wait_to_send(ctx, *of_tenant, bytes, false);
  const std::int32_t throttle_ms = co_await hold_up(ctx, time_ms, part, bytes_ms);
  co_return std::max(throttle_ms, throttled_by_tenant_ms(ctx));
}

bool has_quota_for_fetch(const RequestContext& ctx) {
  return ctx.throttle->fetch() || ctx.throttle->request() || fetch_limit_of_tenant(ctx) != nullptr;
}

std::int64_t fetch_bytes_max(RequestContext& ctx) {
  constexpr std::int64_t kNone = std::numeric_limits<std::int32_t>::max();
  if (ctx.throttle == nullptr) return kNone;
  const BrokerConfig& config = ctx.services().config;
  const double windows =
      static_cast<double>(config.quota_window_num - 1) * static_cast<double>(config.quota_window_size_seconds);
  double most = ctx.throttle->fetch() ? ctx.throttle->fetch().bound * windows : static_cast<double>(kNone);
  if (const RateLimit* const of_tenant = fetch_limit_of_tenant(ctx))
    most = std::min(most, 1 + of_tenant->rate() * std::chrono::duration<double>(TenantBudget::kBurst).count());
  return most < static_cast<double>(kNone) ? static_cast<std::int64_t>(most) : kNone;
}

}  // namespace muir::server
