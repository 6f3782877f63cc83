#pragma once

#include <set>
#include <string>

#include "storage/disk/disk.h"
#include "storage/log/files/offset_checkpoint.h"

namespace muir::storage {

// How the logs of one log directory compare with the checkpoints that its clean stop wrote.
struct LostRecords {
  std::set<PartitionName> shortened;  // The last segment does not end in intact batches that reach the checkpoint.
  std::set<PartitionName> missing;    // A checkpoint has records of them, and they have no directory here.
  std::set<PartitionName> present;    // All that have a directory here.
};

// Finds the logs that have lost records since a clean stop, for example in the cache of a disk without power, or by
// fsck.  Reads the end of each log and changes nothing.  Without a clean stop it only fills `present`.  A log whose end
// cannot be read counts as shortened.  Blocking: `disk` must respond inline.
LostRecords find_lost_records(Disk& disk, const std::string& log_dir);

}  // namespace muir::storage
