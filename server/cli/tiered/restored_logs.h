#pragma once

#include <string>
#include <vector>

#include "server/cli/tiered/restore_layout.h"
#include "storage/disk/disk.h"

namespace muir::server {

// Writes a directory for each restored partition and for those of __remote_log_metadata, durably.  The broker builds
// the indexes at its start.  Blocks.
Result<> write_restored_logs(storage::Disk& disk, const std::vector<std::string>& log_dirs, const RestorePlan& plan,
                             const RestoreLayout& layout, const TieredProgress& progress);

}  // namespace muir::server
