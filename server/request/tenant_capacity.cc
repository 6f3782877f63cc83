#include "server/request/tenant_capacity.h"

#include <algorithm>

#include "server/request/services.h"
#include "server/request/tenancy.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/tenant/tenant_session.h"
#include "wire/codec/reader.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

// Limits a pause of the connection, so that a raised limit applies soon.  The next request waits for the rest.
constexpr std::chrono::seconds kMutedMax{1};

constexpr std::string_view kClosed = "the connection was closed while its request waited for a rate limit";
constexpr std::string_view kWaitedTooLong = "its request has waited too long for a rate limit of the tenant";

void attend_quotas(RequestContext& ctx) {
  Session& session = ctx.session();
  ctx.throttle = ctx.services().quotas.attend(session.throttle, session.tenancy->tenant, session.tenancy->version,
                                              session.principal.name, ctx.client_id);
}

// Reserves `amount` and waits for its turn.  A request that would wait too long reserves nothing, so the debt is
// bounded.  It is held all the same, because its client would come back at once.
Task<std::string_view> wait_for(RequestContext& ctx, RateLimit& limit, double amount) {
  Session& session = ctx.session();
  const Clock& clock = ctx.services().clock;
  Instant now = clock.now();
  const Instant deadline = now + kTenantWaitMax;
  for (;;) {
    const Instant reserved_at = now;
    const double rate = limit.rate();
    const auto turn = limit.reserve(amount, now, deadline);
    const Instant until = turn ? turn->begins : deadline;
    while (now < until && limit.rate() == rate) {
      co_await sleep_until(std::min(until, now + kTenantCheckInterval));
      if (session.is_closed) co_return kClosed;
      if (const std::string_view why = attend_tenant(ctx.services(), session); !why.empty()) co_return why;
      attend_quotas(ctx);
      now = clock.now();
    }
    if (limit.rate() != rate) continue;
    if (!turn) co_return kWaitedTooLong;
    throttle_for_tenant(session, turn->paid - reserved_at, now);
    co_return std::string_view();
  }
}

// The time of a request is known only afterwards.  So waiting requests reserve an estimate, which spreads their turns,
// and give it back when they begin.
Task<std::string_view> wait_for_cpu(RequestContext& ctx, TenantShare& share) {
  RateLimit& limit = share.budget().cpu;
  const Instant now = ctx.services().clock.now();
  if (ctx.throttle->request()) ctx.throttle->collect_time();
  share.meter().collect_time(now);
  if (limit.debt(now) == Instant::duration::zero()) co_return std::string_view();
  const auto estimate = static_cast<double>(share.meter().time_per_request().count());
  const std::string_view why = co_await wait_for(ctx, limit, estimate);
  if (why.empty()) limit.give_back(estimate);
  co_return why;
}

bool mutates_topics(wire::ApiKey api) {
  return api == wire::ApiKey::CREATE_TOPICS || api == wire::ApiKey::CREATE_PARTITIONS ||
         api == wire::ApiKey::DELETE_TOPICS;
}

// Every version of these requests begins with the array of its topics.  Counting them here also works if the controller
// is in another process.
double topics_in(const RequestContext& ctx, ByteView body) {
  constexpr std::int16_t kFlexibleHeader = 2;
  const auto header_version = wire::request_header_version(ctx.api_key, ctx.api_version);
  const bool is_flexible = header_version && *header_version == kFlexibleHeader;
  return std::max(1, wire::Reader(body).read_count(is_flexible, 1, 1));
}

}  // namespace

Task<std::string_view> wait_for_capacity(RequestContext& ctx, ByteView body) {
  attend_quotas(ctx);
  TenantShare& share = *ctx.session().throttle->tenant_share();
  TenantBudget& budget = share.budget();
  std::string_view why;
  if (ctx.throttle != nullptr && budget.cpu.rate() > 0) why = co_await wait_for_cpu(ctx, share);
  if (why.empty() && ctx.api_key == wire::ApiKey::PRODUCE && budget.produce.rate() > 0)
    why = co_await wait_for(ctx, budget.produce, static_cast<double>(ctx.request_bytes));
  if (why.empty() && mutates_topics(ctx.api_key) && budget.mutations.rate() > 0)
    why = co_await wait_for(ctx, budget.mutations, topics_in(ctx, body));
  // Responses wait for the fetch limit, but not for that long.
  if (why.empty() && fetches_records(ctx.api_key) && budget.fetch.debt(ctx.services().clock.now()) > kTenantWaitMax)
    why = co_await wait_for(ctx, budget.fetch, 0);
  if (why.empty() && share.scheduler().is_contended()) co_await share.scheduler().wait_for_turn(share);
  co_return why;
}

void throttle_for_tenant(Session& session, Instant::duration time, Instant now) {
  if (time <= Instant::duration::zero()) return;
  Instant& throttled_until = session.throttle->throttled_by_tenant_until;
  throttled_until = std::max(throttled_until, now + std::min<Instant::duration>(time, kTenantWaitMax));
  session.muted_until = std::max(session.muted_until, now + std::min<Instant::duration>(time, kMutedMax));
}

}  // namespace muir::server
