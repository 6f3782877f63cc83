#pragma once

#include <string>
#include <vector>

#include "server/cli/tiered/restore_layout.h"
#include "storage/disk/disk.h"
#include "storage/tiering/remote_records.h"

namespace muir::server {

// Returns a batch of __remote_log_metadata that takes a segment through these states.
OwnedBytes batch_of_states(storage::RemoteRecord record, const std::vector<storage::RemoteState>& states);

// Writes a directory for each restored partition and for those of the system topics, durably.  The broker builds
// the indexes at its start.  Blocks.
storage::StoreResult<> write_restored_logs(const TieredStore& store, storage::Disk& disk,
                                           const std::vector<std::string>& log_dirs, const RestorePlan& plan,
                                           const RestoreLayout& layout, const TieredProgress& progress);

}  // namespace muir::server
