#pragma once

#include <vector>

#include "server/request/api_table.h"

namespace muir::server {

// Returns the APIs that a proxy serves on the operator's listeners: all that a broker can have, in every version that
// wire/schema describes.  ApiVersions tells each client those of them that its broker has.
std::vector<Api> proxy_apis();

// Returns those that it serves to tenants.  They concern topics, groups and transactions, and never the whole cluster.
std::vector<Api> proxy_apis_of_tenants();

}  // namespace muir::server
