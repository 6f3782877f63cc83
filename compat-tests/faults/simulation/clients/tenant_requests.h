#pragma once

#include <optional>
#include <set>
#include <string>

#include "compat-tests/faults/simulation/clients/cluster_client.h"

namespace muir::simulation {

// These send one request of the operator, and return whether the tenant has the wanted state afterwards.
// A new tenant admits the user with its own name.
bool try_create_tenant(ClusterClient& client, const std::string& tenant);
bool try_alter_tenant(ClusterClient& client, const std::string& tenant, const Settings& settings);

// Returns the keys of a tenant, which are empty if it does not exist.  Returns nothing after an error.
std::optional<Settings> try_describe_tenant(ClusterClient& client, const std::string& tenant);

// The resources that one broker shows to a client.
struct VisibleNames {
  std::string cluster_id;
  std::set<std::string> topics;
  std::set<std::string> groups;
};

std::optional<VisibleNames> list_visible_names(Connection& broker);

}  // namespace muir::simulation
