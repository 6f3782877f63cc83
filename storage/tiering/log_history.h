#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "storage/tiering/remote_segments.h"

namespace muir::storage {

// The offsets and leader epochs of one replica.  They decide which remote segments have its records: two logs that have
// the same epoch at an offset are equal up to there.  Pure.
struct LogHistory {
  Offset log_start;
  Offset local_start;
  Offset log_end;
  std::vector<EpochEntry> epochs;  // The first one also counts for older offsets.

  // Returns the end of the records that `segment` has in common with this log, or nothing if it has none or cannot be
  // read.  After an unclean election that can be in the middle of the segment.
  std::optional<Offset> common_end(const RemoteSegment& segment) const;
  // Returns whether the whole segment belongs to this history.
  bool has(const RemoteSegment& segment) const { return common_end(segment) == segment.end_offset(); }

  // Returns the epochs for the record of a segment of this log.  `epochs` is not empty.
  std::vector<EpochEntry> epochs_between(Offset start, Offset end) const;
};

// A remote segment, as far as it belongs to a log.
struct RemotePiece {
  const RemoteSegment* segment = nullptr;
  Offset end;
};

// Returns the segment to read `offset` from.  Prefers one that belongs to the history as a whole.
std::optional<RemotePiece> piece_at(const RemoteSegments& segments, const LogHistory& history, Offset offset);

// Returns the first piece that reaches `from`, begins below the local start, and has a timestamp of at least this one.
std::optional<RemotePiece> piece_by_time(const RemoteSegments& segments, const LogHistory& history, Offset from,
                                         std::int64_t timestamp);

// Returns the first piece that reaches `from`, begins below the local start, and has markers of aborted transactions.
std::optional<RemotePiece> next_piece_with_aborts(const RemoteSegments& segments, const LogHistory& history,
                                                  Offset from);

// Returns the offset up to which whole segments of this history cover the local log without a gap.  Local segments
// below it may be deleted, and uploads continue there.  Returns 0 if the store has nothing of the log.
Offset uploaded_end_of(const RemoteSegments& segments, const LogHistory& history);

// Adds the epochs of remote records that `history` lacks, because its file was rebuilt from the local batches.  Returns
// whether there were any.
bool complete_epochs(const RemoteSegments& segments, LogHistory& history);

}  // namespace muir::storage
