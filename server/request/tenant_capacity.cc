#include "server/request/tenant_capacity.h"

#include <algorithm>

#include "server/request/large_request.h"
#include "server/request/services.h"
#include "server/request/tenancy.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/tenant/tenant_session.h"
#include "wire/codec/reader.h"
#include "wire/schema/alter_user_scram_credentials_request.h"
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
  Instant reserved_at = now;
  double rate = limit.rate();
  auto turn = limit.reserve(amount, now, deadline);
  while (now < deadline && (!turn || now < turn->begins)) {
    co_await sleep_until(std::min(turn ? turn->begins : deadline, now + kTenantCheckInterval));
    if (session.is_closed) co_return kClosed;
    if (const std::string_view why = attend_tenant(ctx.services(), session); !why.empty()) co_return why;
    attend_quotas(ctx);
    now = clock.now();
    if (turn ? limit.update(*turn, now) : limit.rate() == rate) continue;
    reserved_at = now;
    rate = limit.rate();
    turn = limit.reserve(amount, now, deadline);
  }
  if (!turn) co_return kWaitedTooLong;
  throttle_for_tenant(session, turn->paid - reserved_at, now);
  co_return std::string_view();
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

// This request has two arrays.  One that is too large to be decoded on a shard counts only by its size.
std::int64_t credentials_in(std::int16_t version, ByteView body) {
  if (body.size() > kSmallBodyBytesMax) return 0;
  wire::Reader reader(body);
  wire::AlterUserScramCredentialsRequest request;
  if (!wire::decode(reader, version, request)) return 0;
  return std::ssize(request.deletions) + std::ssize(request.upsertions);
}

// Every version of the other requests begins with the array of its entries.
std::int64_t entries_in(wire::ApiKey api, std::int16_t version, ByteView body) {
  if (api == wire::ApiKey::ALTER_USER_SCRAM_CREDENTIALS) return credentials_in(version, body);
  constexpr std::int16_t kFlexibleHeader = 2;
  const auto header_version = wire::request_header_version(api, version);
  const bool is_flexible = header_version && *header_version == kFlexibleHeader;
  return wire::Reader(body).read_count(is_flexible, 1, 1);
}

// The cost of a metadata change against a tenant's limits.  It is known before the handler runs, so it is the same in a
// proxy, and in a broker whose controller is in another process.
struct ChangeCost {
  // A request counts at least once for so many bytes, so that the limits also bound the growth of the logs.
  static constexpr std::int64_t kBytesPerChange = 256;
  // No request can change more: this limits the records of one operation of a controller, and the ACLs of a tenant.
  static constexpr std::int64_t kEntriesMax = 10'000;

  static ChangeCost of(wire::ApiKey api, std::int16_t version, ByteView body) {
    ChangeCost cost;
    cost.entries = std::clamp<std::int64_t>(entries_in(api, version, body), 1, kEntriesMax);
    cost.mutations = api_row(api).effect == RequestEffect::topic_mutation ? cost.entries : 0;
    cost.changes = std::max<std::int64_t>(cost.entries, std::ssize(body) / kBytesPerChange) - cost.mutations;
    return cost;
  }

  std::int64_t entries = 0;    // The topics, ACLs, filters, resources, credentials or quota entities; at least 1.
  std::int64_t mutations = 0;  // For max.topic.mutations.per.second.
  std::int64_t changes = 0;    // For max.changes.per.second.
};

Task<std::string_view> wait_for_changes(RequestContext& ctx, TenantShare& share, ByteView body) {
  const ChangeCost cost = ChangeCost::of(ctx.api_key, ctx.api_version, body);
  TenantBudget& budget = share.budget();
  std::string_view why;
  if (cost.mutations > 0) why = co_await wait_for(ctx, budget.mutations, static_cast<double>(cost.mutations));
  if (why.empty() && cost.changes > 0) why = co_await wait_for(ctx, budget.changes, static_cast<double>(cost.changes));
  if (why.empty()) share.meter().count_mutations(cost.entries);
  ctx.throttle = ctx.session().throttle.get();  // Every tenant has these limits, and the response reports them.
  co_return why;
}

// Returns null for a request that has not come through a listener of tenants.
TenantShare* tenant_share_of(RequestContext& ctx) {
  return ctx.session().throttle == nullptr ? nullptr : ctx.session().throttle->tenant_share();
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
  if (why.empty() && changes_metadata(ctx.api_key)) why = co_await wait_for_changes(ctx, share, body);
  // Responses wait for the fetch limit, but not for that long.
  if (why.empty() && fetches_records(ctx.api_key) && budget.fetch.debt(ctx.services().clock.now()) > kTenantWaitMax)
    why = co_await wait_for(ctx, budget.fetch, 0);
  if (why.empty() && share.scheduler().is_contended()) co_await share.scheduler().wait_for_turn(share);
  co_return why;
}

void count_written(RequestContext& ctx, std::size_t received_bytes, std::size_t stored_bytes) {
  TenantShare* const share = tenant_share_of(ctx);
  if (share == nullptr) return;
  share->meter().count_written(stored_bytes);
  if (stored_bytes <= received_bytes || ctx.throttle == nullptr) return;
  const Instant now = ctx.services().clock.now();
  if (const auto turn = share->budget().produce.reserve(static_cast<double>(stored_bytes - received_bytes), now))
    throttle_for_tenant(ctx.session(), turn->paid - now, now);
}

bool admit_automatic_topic(RequestContext& ctx) {
  TenantShare* const share = tenant_share_of(ctx);
  if (share == nullptr) return true;
  const Instant now = ctx.services().clock.now();
  if (!share->budget().mutations.reserve(1, now, now)) return false;
  share->meter().count_mutations(1);
  return true;
}

void throttle_for_tenant(Session& session, Instant::duration time, Instant now) {
  if (time <= Instant::duration::zero()) return;
  Instant& throttled_until = session.throttle->throttled_by_tenant_until;
  throttled_until = std::max(throttled_until, now + std::min<Instant::duration>(time, kTenantWaitMax));
  session.muted_until = std::max(session.muted_until, now + std::min<Instant::duration>(time, kMutedMax));
}

}  // namespace muir::server
