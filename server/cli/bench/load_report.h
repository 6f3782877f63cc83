#pragma once

#include <string>

#include "server/cli/bench/load_counts.h"
#include "server/cli/bench/workload.h"

namespace muir::server {

// Returns the workload and its results as text, with a table.
std::string to_text(const Workload& workload, const LoadReport& report);

// Returns them as a JSON object on one line; docs/reference/performance.md describes its fields.
std::string to_json(const Workload& workload, const LoadReport& report);

}  // namespace muir::server
