#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "storage/disk/disk.h"
#include "storage/raft/log_position.h"
#include "wire/base/result.h"
#include "wire/base/task.h"

namespace muir::server {

inline constexpr std::string_view kSyncedEndFile = "muir-synced-end";

// Records how far the metadata log is on the disk, so that the next start can tell damage from a torn write.  The file
// exists from the first sync until a clean stop.  It is overwritten after each sync of the log and is not synced
// itself: after a power cut it may say less than is true, but never more.  Format:
// server/kraft/quorum/log/metadata-log.md. Owner: the MetadataLog.
class SyncedEndFile {
 public:
  // `disk` outlives this object.
  SyncedEndFile(storage::Disk& disk, const std::string& directory)
      : disk_(disk), path_(directory + "/" + std::string(kSyncedEndFile)) {}

  // Returns nothing if there is no file, and offset 0 if its content is torn.
  Task<Result<std::optional<storage::OffsetAndEpoch>>> read();

  // To be called after a sync of the log up to `end`.  A full disk is no failure.
  Task<Result<void>> raise(storage::OffsetAndEpoch end);
  // To be called before the log is cut at `end`.  On the disk when it ends.
  Task<Result<void>> lower(storage::OffsetAndEpoch end);
  // To be called after the log was closed.
  Task<Result<void>> remove();

 private:
  Task<Result<void>> write(storage::OffsetAndEpoch end);

  storage::Disk& disk_;
  const std::string path_;
  storage::FilePtr file_;  // Null before the first write.
  storage::OffsetAndEpoch end_ = storage::kBootstrapSnapshotId;
};

}  // namespace muir::server
