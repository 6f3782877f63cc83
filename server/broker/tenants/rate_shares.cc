#include "server/broker/tenants/rate_shares.h"

#include <algorithm>

namespace muir::server {
namespace {

constexpr double kThrottledAbove = 0.85;  // Of its part.  Such a broker may need any amount.
constexpr double kRoomToGrow = 1.3;
constexpr double kIdleBrokersShare = 0.05;  // Of an equal part, so that clients can begin on an idle broker.

// Debts, in intervals between two reports.  Brokers report at different times, so a load that moves causes a small one.
constexpr double kFreeDebt = 1;
constexpr double kDebtAtFullRate = 3;  // Here the shares add up to the limit.

}  // namespace

std::int64_t demand_after(double used_per_second, const ClusterRate& rate) {
  if (!rate.limit) return 0;
  const auto limit = static_cast<double>(*rate.limit);
  const double wanted = used_per_second * kRoomToGrow;
  if (used_per_second > kThrottledAbove * rate.own_share * limit || wanted >= limit) return *rate.limit;
  return static_cast<std::int64_t>(wanted);
}

double share_of_rate(std::int64_t limit, std::int64_t own_demand, std::vector<std::int64_t> other_demands) {
  std::vector<std::int64_t>& demands = other_demands;
  demands.push_back(own_demand);
  std::ranges::sort(demands);
  const auto brokers = static_cast<double>(demands.size());
  double left = 1, own = 0;
  for (std::size_t i = 0; i < demands.size(); ++i) {
    const double wanted =
        std::max(static_cast<double>(demands[i]) / static_cast<double>(limit), kIdleBrokersShare / brokers);
    const double given = std::min(wanted, left / static_cast<double>(demands.size() - i));
    if (demands[i] == own_demand) own = given;
    left -= given;
  }
  return own + left / brokers;
}

// Before two reports have arrived, each broker may have used the whole limit.  More can only come from reports that
// are not renewed.
void RateDebt::add(double load, double intervals, std::size_t brokers) {
  const double most = kDebtAtFullRate + 2 * static_cast<double>(brokers);
  intervals_ = std::clamp(intervals_ + (load - 1) * intervals, 0.0, most);
}

// The factor falls slowly enough with the debt that the delay of the reports does not make it oscillate.
double RateDebt::usable_share(double share) const {
  constexpr double kFactorPerInterval = 0.5, kFactorMin = 0.5;
  if (intervals_ <= kFreeDebt) return 1;
  return std::min(1.0, share * std::max(kFactorMin, 1 + (kDebtAtFullRate - intervals_) * kFactorPerInterval));
}

}  // namespace muir::server
