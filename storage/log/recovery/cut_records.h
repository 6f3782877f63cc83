#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "storage/log/recovery/log_open_params.h"
#include "storage/log/state/log_state.h"

namespace muir::storage {

// Reports what recovery removes from a log.  If the log has no other replica, it keeps that in a directory of remains
// (stray_directories.h), unless the disk is full.  Blocking.  Owner: the LogLoader.
class CutRecords {
 public:
  CutRecords(LogState& log, const LogOpenParams& params, LogRecovery& recovery)
      : log_(log), params_(params), recovery_(recovery) {}

  // Is called before `segment` is cut at `position`.  The batches before it end at `offset`.
  Result<void> before_cut(Segment& segment, std::uint32_t position, Offset offset);
  // Removes the files of a segment that is no longer in the log.
  Result<void> remove(const std::shared_ptr<Segment>& segment);

 private:
  bool must_keep() const { return params_.keeps_synced_records && !params_.has_other_copy; }
  Result<void> create_directory();
  Result<void> copy(Segment& segment, std::uint32_t begin, std::uint32_t end, const std::string& name);
  Result<void> unless_disk_is_full(Result<void> kept);

  LogState& log_;
  const LogOpenParams& params_;
  LogRecovery& recovery_;
};

}  // namespace muir::storage
