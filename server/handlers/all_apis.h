#pragma once

#include <vector>

#include "server/request/api_table.h"

namespace muir::server {

// Returns the API of every handler in this folder.  CMake generates the function from the names of the files:
// heartbeat.cc defines `Api heartbeat_handler::api()`.
std::vector<Api> all_apis();

}  // namespace muir::server
