#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/tenancy/tenant/tenant.h"

namespace muir::server {

// All tenants at one moment, and the ways to choose one.  Immutable; used from every shard.
class TenantSet {
 public:
  using TenantPtr = std::shared_ptr<const Tenant>;
  using Tenants = std::map<std::string, TenantPtr, std::less<>>;

  struct Choice {
    TenantPtr tenant;  // Null if the address belongs to no tenant, or to several.
    bool is_by_listener = false;
  };

  explicit TenantSet(Tenants tenants);

  // Returns a number above 0 that no other set of this process has.
  std::uint64_t version() const { return version_; }

  const Tenants& all() const { return tenants_; }

  // A listener that belongs to a tenant takes precedence over the SNI name.
  Choice by_address(std::string_view listener, std::string_view server_name) const;

  // Returns null unless exactly one tenant names the principal.
  TenantPtr by_principal(const auth::Principal& principal) const;

  // Fails if another tenant has a listener or a host name of `wanted`.
  ConfigResult<> check_addresses(const TenantSettings& wanted) const;

 private:
  using Index = std::multimap<std::string, TenantPtr, std::less<>>;

  std::vector<TenantPtr> with_host(std::string_view host) const;

  const std::uint64_t version_;
  const Tenants tenants_;
  Index by_listener_;
  Index by_host_;  // Server names, and advertised hosts with `{node}` in them.
  Index by_principal_;
};

}  // namespace muir::server
