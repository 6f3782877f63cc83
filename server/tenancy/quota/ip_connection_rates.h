#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>

#include "server/tenancy/quota/sampled_rate.h"

namespace muir::server {

// The limits on new connections per second from an IP address (KIP-612).
struct IpConnectionRates {
  std::map<std::string, std::int32_t, std::less<>> of_ip;  // By address, in the format of PeerAddress.
  std::int32_t of_any = INT32_MAX;                         // For addresses that have no limit of their own.

  std::int32_t of(std::string_view ip) const;
  bool operator==(const IpConnectionRates&) const = default;
};

// Measures the rate of new connections from each address.  Addresses without a limit are not counted.  At most
// `addresses_max` addresses are counted separately; all others share one count.
class IpConnectionCounts {
 public:
  static constexpr std::size_t kAddressesMax = 10'000;

  explicit IpConnectionCounts(QuotaWindows windows, std::size_t addresses_max = kAddressesMax)
      : windows_(windows), addresses_max_(addresses_max) {}

  void set_rates(IpConnectionRates rates) { rates_ = std::move(rates); }

  // Counts a new connection.  Returns 0 if it may be served.  Otherwise it is not counted; close it after the returned
  // number of milliseconds, at most one window, so that its client does not reconnect immediately.
  std::int64_t throttle_ms(std::string_view ip, std::int64_t now_ms);

  std::size_t size() const { return counts_.size(); }

 private:
  struct Count {
    SampledRate rate;
    std::int64_t last_used_ms = 0;
  };

  Count& count_of(std::string_view ip, std::int64_t now_ms);

  const QuotaWindows windows_;
  const std::size_t addresses_max_;
  IpConnectionRates rates_;
  std::unordered_map<std::string, Count> counts_;
  std::int64_t looked_ms_ = 0;
};

}  // namespace muir::server
