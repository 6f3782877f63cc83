#pragma once

#include "server/cli/tiered/store_check.h"

namespace muir::server {

// The commands of `muir tiered` that change the store or the metadata of a running cluster.  Each result has the
// member "outcome", a sentence.  They block.
struct StoreChangeOptions {
  StoreCheckOptions check;
  std::chrono::milliseconds orphan_age_min{};
  bool executes = false;
  bool accepts_loss = false;
  bool ignores_running_owner = false;
};

// Fails if all brokers show another muir.tiered.url.
operations::OperationResult<> check_brokers_use(operations::ClusterConnection& cluster, std::string_view url);

operations::JsonResult remove_orphans(operations::ClusterConnection& cluster, const TieredStore& store,
                                      const StoreChangeOptions& options);
// Adds the unlisted segments to __remote_log_metadata.  With `accepts_loss` it deletes the missing and damaged ones.
operations::JsonResult rebuild_metadata(operations::ClusterConnection& cluster, const TieredStore& store,
                                        const StoreChangeOptions& options);
operations::JsonResult take_over_store(operations::ClusterConnection& cluster, const TieredStore& store,
                                       const StoreChangeOptions& options);
operations::JsonResult release_store(operations::ClusterConnection& cluster, const TieredStore& store,
                                     const StoreChangeOptions& options);

}  // namespace muir::server
