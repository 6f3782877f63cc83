#pragma once

#include <cstdint>
#include <vector>

#include "server/tenancy/tenant/tenant_settings.h"

// Divides a rate limit of the whole cluster among the brokers.  Each broker reports its demand, and all compute the
// same division from the reports.  Pure.
namespace muir::server {

// Returns the rate that a broker asks for after it has used `used_per_second`.  It is 0 without a limit.
std::int64_t demand_after(double used_per_second, const ClusterRate& rate);

// Returns the part of `limit` that the broker with `own_demand` gets.  Small demands are met first, and large ones
// share the rest equally.  What nobody asks for goes to all in equal parts.  The parts of all brokers add up to 1.
double share_of_rate(std::int64_t limit, std::int64_t own_demand, std::vector<std::int64_t> other_demands);

}  // namespace muir::server
