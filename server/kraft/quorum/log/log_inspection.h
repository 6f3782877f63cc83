#pragma once

#include <optional>
#include <string>

#include "storage/disk/disk.h"
#include "wire/base/ids.h"
#include "wire/base/result.h"
#include "wire/base/task.h"

namespace muir::server {

// The state of the segments of a metadata log.
struct LogInspection {
  // The end of the intact batches, if something follows that does not continue them.
  std::optional<Offset> cut_at;
  // Describes for the operator which records were on the disk and are lost.  Absent if a crash explains everything.
  std::optional<std::string> damage;
};

// Checks every batch in `directory`, and changes nothing.  A crash tears only what was not synced, and how far the log
// was synced is known from the SyncedEndFile or from the files of a clean stop:
// server/kraft/quorum/log/metadata-log.md.
Task<Result<LogInspection>> inspect_metadata_log(storage::Disk& disk, std::string directory);

// Returns the message for an error of MetadataLog::open().  For damaged_log it says where the damage is, and what to
// do.  Blocking.
std::string explain_open_failure(storage::Disk& disk, const std::string& directory, const Error& error);

}  // namespace muir::server
