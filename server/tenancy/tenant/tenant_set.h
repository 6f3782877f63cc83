#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/metadata/image/bucket_map.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {

// All tenants at one moment, and the ways to choose one.  Immutable; used from every shard.  A set shares
// nearly all its memory with the one that it was made from, so a change does not copy the other tenants.
class TenantSet {
 public:
  using TenantPtr = std::shared_ptr<const Tenant>;
  using Tenants = std::map<std::string, TenantPtr, std::less<>>;

  struct Choice {
    TenantPtr tenant;  // Null if the address belongs to no tenant, or to several.
    bool is_by_listener = false;
  };

  explicit TenantSet(const Tenants& tenants);

  // Returns this set with the tenants of `changed` added or replaced.  A null pointer removes the tenant of its name.
  TenantSet with(const Tenants& changed) const;

  // Returns a number above 0 that no other set of this process has.
  std::uint64_t version() const { return version_; }

  // Returns the last version in which a change may have taken access from a client: of any tenant, or of this one.
  std::uint64_t logins_version() const { return logins_version_; }
  std::uint64_t logins_version(std::string_view name) const;

  const BucketMap<std::string, TenantPtr>& all() const { return tenants_; }

  // These return null if there is no such tenant.  `stored` is a topic, group or transactional id with its prefix.
  TenantPtr find(std::string_view name) const;
  TenantPtr owner_of(std::string_view stored) const;

  // A listener that belongs to a tenant takes precedence over the SNI name.
  Choice by_address(std::string_view listener, std::string_view server_name) const;

  // Returns null unless exactly one tenant names the principal.
  TenantPtr by_principal(const auth::Principal& principal) const;

  // Fails if another tenant has a listener or a host name of `wanted`.
  ConfigResult<> check_addresses(const TenantSettings& wanted) const;

 private:
  // Finds tenants by a text that several of them may have.
  class Index {
   public:
    void set(const std::string& key, const std::string& tenant, bool is_present);
    // Adds two of the tenants at most, which is enough to know whether there is only one.
    void add_matches(std::string_view key, std::vector<std::string_view>& tenants) const;

   private:
    BucketMap<std::pair<std::string, std::string>, bool> entries_;  // The key and the tenant.
  };

  void apply(const Tenants& changed);
  void set_keys(const TenantSettings& settings, bool are_present);
  std::vector<std::string_view> with_host(std::string_view host) const;
  TenantPtr only_one(const std::vector<std::string_view>& names) const;

  std::uint64_t version_ = 0;
  std::uint64_t logins_version_ = 0;
  BucketMap<std::string, TenantPtr> tenants_;
  BucketMap<std::string, std::uint64_t> logins_versions_;
  Index by_listener_;
  Index by_host_;     // Server names, and advertised hosts with `{node}` in them.
  Index by_pattern_;  // The patterns that would match these.
  Index by_principal_;
};

}  // namespace muir::server
