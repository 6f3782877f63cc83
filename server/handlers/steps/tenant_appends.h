#pragma once

#include <string_view>

#include "server/request/request_context.h"
#include "server/tenancy/tenant/state_budget.h"
#include "server/tenancy/tenant/tenant_usage.h"
#include "storage/log/log.h"

// Counts what the Produce requests of a tenant make a broker hold.  The next measurement of the logs corrects the
// counts; without them a tenant could exceed its limits at full speed until then.
namespace muir::server {

inline constexpr std::string_view kNoRoomForProducers =
    "This cluster has reached its limit max.state.bytes, and none of its producers is idle. Use fewer producers, "
    "delete unused groups, or ask for a higher limit.";

// Returns whether `records` are from an idempotent producer for which the log has no state.
bool has_new_producer(const storage::Log& log, ByteView records);

// Waits until the tenant has room for so many producers of one partition each, which the removal of idle ones makes.
// Returns false after `deadline`, or after some seconds.  The request has a tenant.
Task<bool> wait_for_room_for_producers(RequestContext& ctx, std::size_t count, Instant deadline);
void count_new_producer(TenantUsage& usage);

// Counts a batch that the client has sent with `received_bytes`.  The request has a tenant.
void count_append(RequestContext& ctx, std::size_t received_bytes, const storage::AppendInfo& appended);

}  // namespace muir::server
