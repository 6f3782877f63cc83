#pragma once

#include <string>
#include <vector>

#include "server/client/connection/cluster_connection.h"
#include "server/client/connection/cluster_layout.h"
#include "server/config/tiering/tiered_store.h"
#include "server/metadata/tiering/store_claim.h"
#include "storage/tiering/remote_records.h"

namespace muir::server {

struct StoreCheckOptions {
  std::vector<std::string> topics;  // Names or ids.  Empty: all.
  bool reads_records = false;
};

// The reason of the orphaned objects that no broker will delete.
inline constexpr const char* kUnusedObject = "no segment of the cluster has it";

struct StoreFindings {
  // {"is_healthy", "store", "is_owner", "segment_count", "unverified_count", "foreign_count", "missing" and "unlisted":
  //  [{"topic", "partition", "start_offset", "last_offset", "name", "problem"}], "orphaned": [{"name", "size_bytes",
  //  "modified_ms", "reason"}], "warnings", "not_restored", "upload_lag_seconds", "late": [{"partition", "problem"}]}
  boost::json::object report;
  std::vector<storage::RemoteRecord> missing;   // In the metadata, and without usable objects.
  std::vector<storage::RemoteRecord> unlisted;  // Complete and within their logs, but not in the metadata.
  std::size_t newer_count = 0;                  // Such segments of another owner.
  std::int64_t state_time_ms = 0;               // When the state was last uploaded here, or 0 if not recently.
  std::optional<StoreClaim> claim;
  StoreClaim::Verdict verdict;
};

// Compares the store with __remote_log_metadata while the cluster runs.  Changes nothing.
operations::OperationResult<StoreFindings> check_tiered_store(operations::ClusterConnection& cluster,
                                                              const TieredStore& store,
                                                              const StoreCheckOptions& options);

}  // namespace muir::server
