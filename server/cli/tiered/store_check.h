#pragma once

#include <string>
#include <vector>

#include "server/client/connection/cluster_connection.h"
#include "server/config/tiering/tiered_store.h"

namespace muir::server {

struct StoreCheckOptions {
  std::vector<std::string> topics;  // Names or ids.  Empty: all.
  bool reads_records = false;
};

// Compares the store with __remote_log_metadata while the cluster runs.  Changes nothing.
// {"is_healthy", "store", "segment_count", "missing": [{"topic", "partition", "start_offset", "last_offset", "name",
//  "problem"}], "orphaned": [{"name", "size_bytes", "reason"}], "warnings"}
operations::JsonResult check_tiered_store(operations::ClusterConnection& cluster, const TieredStore& store,
                                          const StoreCheckOptions& options);

}  // namespace muir::server
