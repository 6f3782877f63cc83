#pragma once

#include <chrono>
#include <string_view>

#include "server/request/request_context.h"
#include "server/tenancy/quota/client_throttle.h"
#include "server/tenancy/quota/tenant_scheduler.h"
#include "wire/base/task.h"

namespace muir::server {

// These functions apply the rate limits and the fair share of a tenant before a request begins, and count its usage
// (ADR 113).  They run on the connection's shard.  The client is authenticated and has a tenant, and the header of its
// request is decoded.

// Limits the wait of a request for a rate limit, and the throttle time that a tenant's limit reports.
inline constexpr std::chrono::seconds kTenantWaitMax{30};

// How soon a waiting request notices that its connection is closed or that its limit has changed.
inline constexpr std::chrono::milliseconds kTenantCheckInterval{250};

// Returns whether the request may begin without wait_for_capacity(): no limit applies, and the shard is not contended.
inline bool needs_no_wait(const Session& session, wire::ApiKey api) {
  const ClientThrottle* const throttle = session.throttle.get();
  return throttle != nullptr && throttle->is_unlimited_in(session.tenant) && !changes_metadata(api) &&
         !throttle->tenant_share()->scheduler().is_contended();
}

// Finds the quotas of the request, and waits until it may begin.  The connection is not read meanwhile.  Returns why
// the connection must be closed instead, or an empty text.
Task<std::string_view> wait_for_capacity(RequestContext& ctx, ByteView body);

// Counts a request that begins now, and chooses the account for its CPU time.
inline void count_for_tenant(RequestContext& ctx) {
  ClientThrottle& throttle = *ctx.session().throttle;
  TenantMeter& meter = throttle.tenant_share()->meter();
  meter.count_request(ctx.api_key == wire::ApiKey::PRODUCE ? ctx.request_bytes : 0);
  if (throttle.is_sampled())
    throttle.set_payer(changes_metadata(ctx.api_key) ? meter.exact_payer() : meter.next_payer());
  CpuAccount::enter(throttle.payer());
}

// Counts batches that a Produce request has appended.  What they have grown by is taken from the produce rate.  Call it
// before throttle_produce().
void count_written(RequestContext& ctx, std::size_t received_bytes, std::size_t stored_bytes);

// Counts one topic that a request creates as a side effect.  Returns false, and counts nothing, if the tenant is above
// max.topic.mutations.per.second.  It does not wait, because the client needs the rest of the response, and asks again.
bool admit_automatic_topic(RequestContext& ctx);

// Tells the client to wait for this time because of a limit of its tenant, and pauses its connection.
void throttle_for_tenant(Session& session, Instant::duration time, Instant now);

}  // namespace muir::server
