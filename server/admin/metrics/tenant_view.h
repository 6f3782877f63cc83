#pragma once

#include <cstddef>
#include <string_view>

#include "server/metadata/image/metadata_image.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {

// Decides what the metrics show to one user of a tenant.  Its parts outlive the scrape.  Used on any thread.
struct TenantView {
  // Limits the series of groups by the sizes of their labels, because a group id of 32 KiB is repeated in each.
  static constexpr std::size_t kGroupBytesMax = 4 << 20;

  // These two take stored names.
  bool shows_topic(std::string_view topic) const { return shows(auth::ResourceType::TOPIC, topic); }
  bool shows_group(std::string_view group) const { return shows(auth::ResourceType::GROUP, group); }
  bool shows_usage() const { return may(auth::Operation::DESCRIBE, auth::kCluster); }
  bool shows_quotas() const { return may(auth::Operation::DESCRIBE_CONFIGS, auth::kCluster); }

  const Tenant& tenant;
  const auth::Subject& user;

 private:
  bool shows(auth::ResourceType type, std::string_view stored) const {
    return tenant.owns(stored) && may(auth::Operation::DESCRIBE, {type, tenant.to_client(stored)});
  }
  bool may(auth::Operation operation, const auth::Resource& resource) const {
    return tenant.authorizer().decide(tenant.access()->acls.index(), user, operation, resource).is_allowed;
  }
};

}  // namespace muir::server
