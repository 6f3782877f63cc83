#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "server/client/connection/cluster_connection.h"

namespace muir::server::doctor {

struct ComparisonProgress {
  std::int64_t partitions = 0;
  std::int64_t done = 0;
  std::int64_t bytes = 0;
};

// Reads all replicas of `topics`, or of all topics if it is empty, and compares them: docs/operate/recovery.md.
// `on_progress` is called after each response, and may sleep to limit the rate.
// {"is_healthy", "partitions", "bytes", "problems": [{"topic", "partition", "problem"}]}
operations::JsonResult compare_replicas(operations::ClusterConnection& cluster, const std::vector<std::string>& topics,
                                        const std::function<void(const ComparisonProgress&)>& on_progress);

}  // namespace muir::server::doctor
