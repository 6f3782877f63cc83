#pragma once

#include <vector>

#include "server/request/api_table.h"

// This folder serves the versions that Kafka 3.9 serves to clients and Kafka 4.0 has removed (KIP-896).  It translates
// such a request to a current version, calls the ordinary handler, and translates the response back (ADR 144).
namespace muir::server {

// Sets Api::begin_old of each API that has such versions.
void add_old_versions(std::vector<Api>& apis);

}  // namespace muir::server
