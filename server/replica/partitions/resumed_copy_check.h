#pragma once

#include <cstdint>

#include "storage/log/log.h"
#include "wire/base/result.h"
#include "wire/base/task.h"

namespace muir::server {

// Reads the records that a move had copied before the broker started.  Nothing else reads them until the original is
// deleted, which may be the only intact one.  Owner: the FutureReplica.
class ResumedCopyCheck {
 public:
  explicit ResumedCopyCheck(Offset copied_end) : end_(copied_end) {}

  bool is_done() const { return next_ >= end_; }

  // Checks about `bytes_max` more bytes.  Fails as a read of `copy`, and with corrupt_segment if it lacks a batch of
  // `original`.
  Task<Result<void>> check_next(storage::Log& copy, storage::Log& original, std::uint64_t bytes_max);

 private:
  Task<Result<void>> skip_gap(storage::Log& original, Offset gap_end);

  Offset next_{0};
  Offset end_;
};

}  // namespace muir::server
