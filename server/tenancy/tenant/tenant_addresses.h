#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/tenancy/tenant/tenant_certificates.h"
#include "server/tenancy/tenant/tenant_set.h"

namespace muir::server {

// A listener for tenants of one broker, or the address at which a proxy stands for that broker.
struct TenantEndpoint {
  bool operator==(const TenantEndpoint&) const = default;

  std::int32_t node_id = 0;
  std::int32_t number = 0;  // By which tenants know the broker.
  std::string listener;
  std::string host;                             // The advertised one, in lower case.
  std::optional<CertificateNames> certificate;  // Absent without TLS, or if it is not known.
};
using TenantEndpoints = std::vector<TenantEndpoint>;

// The host names that the clients of a tenant use, and whether they can connect to them.
struct TenantAddresses {
  static constexpr std::chrono::days kExpiryNotice{14};

  // The first call for a tenant reads its certificates.
  static TenantAddresses check(const Tenant& tenant, const TenantEndpoints& endpoints, std::int64_t now_ms);

  std::vector<std::string> hosts;                        // All that DNS and the certificate need.
  std::map<std::int32_t, std::string> hosts_of_brokers;  // By node id; comma-separated if its listeners differ.
  std::string next_host;                                 // Of the next broker that joins.  Empty if it is not known.
  std::string problem;                                   // Why clients cannot connect now.
  std::string warning;                                   // Why they will not, soon or with one more broker.
};

// Keeps the problems of the active tenants in the list of troubles.  It checks them again after a change, and each
// hour. Owner: a broker or a proxy.  One thread at a time, and not a shard.
class AddressTroubles {
 public:
  // Checks a limited number of tenants, and returns false if it has to be called again for the others.
  bool update(const std::shared_ptr<const TenantSet>& tenants, const TenantEndpoints& endpoints, std::int64_t now_ms);

 private:
  struct Checked {
    TenantSet::TenantPtr tenant;
    std::string problem;
  };

  std::uint64_t version_ = 0;  // Of the last set that was checked completely.
  std::int64_t hour_ = 0;
  TenantEndpoints endpoints_;
  std::map<std::string, Checked> checked_;
};

}  // namespace muir::server
