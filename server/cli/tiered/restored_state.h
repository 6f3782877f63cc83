#pragma once

#include "server/cli/tiered/restore_plan.h"

namespace muir::server {

// Sets `plan.backup`, and removes the segments of other clusters and of deleted topics from `inventory`.
storage::StoreResult<> choose_backup(const TieredStore& store, const std::vector<ClusterBackup>& all,
                                     const RestoreChoice& choice, StoreInventory& inventory, RestorePlan& plan);

// Adds the topics and partitions without segments, fits the offsets of groups to the logs, and notes what is missing.
void add_backup_to_plan(const RestoreChoice& choice, RestorePlan& plan);

}  // namespace muir::server
