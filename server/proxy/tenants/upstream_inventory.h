#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "server/client/connection/cluster_connection.h"
#include "wire/base/uuid.h"

// Finds and removes what tenants of a proxy have in the upstream cluster.  The calls block.
namespace muir::server {

struct TenantBelongings {
  using ByCoordinator = std::map<std::string, std::vector<std::string>>;  // The key is an address.

  // Returns what it has in words, or an empty text.
  std::string summary() const;

  std::map<std::string, Uuid> topics;       // The id is zero before Kafka 2.8.
  std::vector<std::string> kept_deletions;  // Their ids.  Muir could undelete them for the next owner of the name.
  ByCoordinator groups;
  std::vector<std::string> group_settings;
  ByCoordinator transactional_ids;  // Without the retired ones.
};

struct UpstreamInventory {
  std::map<std::string, TenantBelongings, std::less<>> tenants;  // By name.
  std::string controller;                                        // Its address.
  std::string gap;  // Why there may be more than these.  Empty if every coordinator has responded.
};

operations::OperationResult<UpstreamInventory> take_inventory(operations::ClusterConnection& cluster,
                                                              const std::set<std::string>& tenants);

// Tries to remove each part, and returns the first error.  Groups with members and open transactions need another call.
operations::OperationResult<> remove_belongings(operations::ClusterConnection& cluster, const std::string& controller,
                                                const TenantBelongings& belongings);

}  // namespace muir::server
