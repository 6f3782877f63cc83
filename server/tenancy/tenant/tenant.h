#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "auth/acl/authorizer.h"
#include "server/tenancy/tenant/node_numbers.h"
#include "server/tenancy/tenant/tenant_settings.h"
#include "server/tenancy/tenant/tenant_usage.h"
#include "wire/base/bytes.h"

namespace muir::server {

struct MetadataImage;

inline constexpr std::string_view kTenantSuspended =
    "This cluster is suspended. Its data is kept. Ask its operator to resume it.";

// Returns whether every broker refuses this as the name of a topic.  Such a name gets no prefix, so that it is refused
// for a tenant too.
inline bool is_invalid_name(std::string_view name) { return name.empty() || name == "." || name == ".."; }

// Returns the cluster id that the clients of a tenant see.
std::string tenant_cluster_id(std::string_view name, std::string_view secret);

// A virtual cluster at one moment.  Its topics, groups and transactional ids are stored with a prefix.  Its ACLs, SCRAM
// users and quotas are separate from those of the cluster, and have the names that its clients use (ADR 110).
// Immutable; used from every shard.  A change creates a new object.
class Tenant {
 public:
  struct Parts {
    TenantSettings settings;
    std::shared_ptr<const MetadataImage> access;  // Only its ACLs, SCRAM credentials and client quotas count.
    std::shared_ptr<const NodeNumbers> nodes;
    std::shared_ptr<TenantUsage> usage;
    bool is_storage_full = false;  // The usage reports have reached max.stored.bytes or max.remote.bytes.
  };

  // No pointer may be null.
  explicit Tenant(Parts parts);

  const TenantSettings& settings() const { return parts_.settings; }
  const std::string& name() const { return parts_.settings.name; }
  const std::string& cluster_id() const { return cluster_id_; }
  const NodeNumbers& nodes() const { return *parts_.nodes; }
  const std::shared_ptr<TenantUsage>& usage() const { return parts_.usage; }
  bool is_active() const { return parts_.settings.state == TenantState::active; }
  bool is_storage_full() const { return parts_.is_storage_full; }

  const std::string& prefix() const { return prefix_; }
  bool owns(std::string_view stored) const { return stored.starts_with(prefix_); }
  // Returns a name without the prefix, and one that has no prefix as it is.
  std::string_view to_client(std::string_view stored) const {
    return owns(stored) ? stored.substr(prefix_.size()) : stored;
  }

  const auth::Authorizer& authorizer() const { return authorizer_; }
  const std::shared_ptr<const MetadataImage>& access() const { return parts_.access; }

  // Returns whether the setting `principals` names this one.
  bool admits(const auth::Principal& principal) const;

  // Returns why its producers may not append now, for the client, or an empty text.
  std::string_view refusal_of_records() const;

  // Returns 32 secret bytes that are the same on every node, and different for each tenant and purpose.
  OwnedBytes derive_key(std::string_view purpose) const;

 private:
  const Parts parts_;
  const std::string prefix_;
  const std::string cluster_id_;
  const auth::Authorizer authorizer_;
};

}  // namespace muir::server
