#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "server/admin/metrics/metric_sources.h"
#include "server/process/admin/tenant_passwords.h"

namespace muir::server {

// What the Kafka listeners of a tenant demand of a client that has only a password.  The admin listener demands the
// same (ADR 136).
struct TenantDoor {
  // Looks at the tenants and the listeners as they are now.  Blocks until the shards have responded.
  static TenantDoor find(const MetricSources& sources, std::string_view tenant_name);

  // Returns why no password admits a client at this address, for the logs, or an empty text.  Needs a tenant.
  std::string_view refusal_of(const std::string& peer, bool is_peer_the_client) const;

  bool are_tenants_loaded = false;
  std::shared_ptr<const Tenant> tenant;  // Null if there is none of this name.
  PasswordMechanisms mechanisms;         // Those of all listeners at which a password is sufficient.
  std::string listener;                  // The one of them whose addresses the user sees.
  std::string_view obstacle;             // Why there is no such listener; may be empty.
};

}  // namespace muir::server
