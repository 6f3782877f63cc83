#pragma once

#include <cstdint>

#include "server/request/request_context.h"
#include "wire/base/task.h"

namespace muir::server {

// These functions apply the quotas of a client to one of its requests, when the response is complete and not yet
// encoded (ADR 091).  Each counts what the request has used.  If that exceeds a quota, nothing more is read from the
// connection for some time.  The response is sent at once and contains this time.  They are called only if ctx.throttle
// is not null, on the connection's shard.  The time includes that of the tenant's limits (tenant_capacity.h).

// Counts the processor time of any request.  Also applies the time that the handler has set in ctx.throttle_time_ms.
// Returns throttle_time_ms.
Task<std::int32_t> throttle_request(RequestContext& ctx);

// Counts the bytes of a Produce request, and its processor time if it has a response.  Returns throttle_time_ms.
Task<std::int32_t> throttle_produce(RequestContext& ctx, bool has_response);

// Counts a consumer's Fetch with a response of this size.  Returns false if the client must get an empty response
// instead, which counts nothing.  In both cases ctx has throttle_time_ms.  May wait for the limit of the tenant.
Task<bool> may_respond_to_fetch(RequestContext& ctx, std::uint64_t response_bytes);

// Counts a Fetch whose response cannot be replaced by an empty one, as in a proxy.  May wait for the limit of the
// tenant.  Returns throttle_time_ms.
Task<std::int32_t> throttle_fetched(RequestContext& ctx, std::uint64_t response_bytes);

// Returns whether a Fetch of this client needs may_respond_to_fetch().
bool has_quota_for_fetch(const RequestContext& ctx);

// Returns the largest response to a Fetch that is not throttled after a long pause.  A larger one would be throttled
// forever.
std::int64_t fetch_bytes_max(RequestContext& ctx);

}  // namespace muir::server
