#pragma once

#include <cstdint>
#include <vector>

#include "server/tenancy/tenant/tenant_settings.h"

// Applies a rate limit of the whole cluster on each broker (ADR 138).  A tenant may use all of it anywhere until the
// reports show that it has used too much.  Then the brokers divide it by their demands.  Pure.
namespace muir::server {

// Returns the rate that a broker asks for after it has used `used_per_second`.  It is 0 without a limit.
std::int64_t demand_after(double used_per_second, const ClusterRate& rate);

// Returns the part of `limit` that the broker with `own_demand` gets.  Small demands are met first, and large ones
// share the rest equally.  What nobody asks for goes to all in equal parts.  The parts of all brokers add up to 1.
double share_of_rate(std::int64_t limit, std::int64_t own_demand, std::vector<std::int64_t> other_demands);

// A tenant's use above its rate for the whole cluster.  It falls while the tenant stays below that rate.
class RateDebt {
 public:
  // `load` is the sum of the reported rates, divided by the limit.  `intervals` is the time since the last call, in
  // units of the time between two reports.
  void add(double load, double intervals, std::size_t brokers);
  bool is_zero() const { return intervals_ == 0; }

  // Returns the part of the limit that a broker may use whose share_of_rate() is `share`.
  double usable_share(double share) const;

 private:
  double intervals_ = 0;  // How long the limit needs to pay for it.
};

}  // namespace muir::server
