#pragma once

#include <vector>

#include "server/request/api_table.h"

namespace muir::server {

// Returns the APIs that a broker serves to tenants, by the audience in their rows.  Most ordinary handlers serve them:
// they act only on what the request names, make lists that the translation filters, or use access_image().
ApiTable tenant_apis(const ApiTable& of_operator);

// The APIs whose ordinary handlers would show or change something of the whole cluster.  Like those, their handlers use
// stored names.
std::vector<Api> tenant_topic_apis();
std::vector<Api> tenant_config_apis();
std::vector<Api> tenant_replica_apis();
std::vector<Api> tenant_cluster_apis();

}  // namespace muir::server
