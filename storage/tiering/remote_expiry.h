#pragma once

#include <cstdint>
#include <vector>

#include "storage/tiering/log_history.h"

namespace muir::storage {

// The inputs of the leader's decision which remote segments to delete.
struct ExpiryRules {
  std::int64_t retention_ms = -1;     // Negative: no limit.
  std::int64_t retention_bytes = -1;  // The same.
  std::uint64_t only_local_bytes = 0;
  Offset uploaded_end;  // `only_local_bytes` are above it.
  Epoch leader_epoch;
  Uuid running_upload;  // The zero id if there is none.
  std::int64_t now_ms = 0;
  std::int64_t settled_ms = 0;       // A write that was given up by this event time can no longer reach the store.
  std::optional<Offset> kept_start;  // Finished segments with later records stay, also below the log start.
};

struct ExpiryPlan {
  Offset log_start;           // Must be raised and stored before anything is deleted.
  std::vector<Uuid> deleted;  // Oldest first.
};

// Returns the bytes that the store has of a log below `uploaded_end`.  Overlapping ranges count once.  Pure.
std::uint64_t remote_bytes_of(const RemoteSegments& segments, const LogHistory& history, Offset uploaded_end);

// Returns the first offset below the local start that no finished segment has, of any history.  Pure.
std::optional<Offset> first_unlisted_offset(const RemoteSegments& segments, const LogHistory& history);

// Returns whether the deletion of a segment must wait because its objects could still appear.
bool awaits_late_writes(const RemoteSegments& segments, const RemoteSegment& segment, std::int64_t settled_ms);

// Decides by retention.ms, retention.bytes and the log start.  The log start never goes back.  Pure.
ExpiryPlan plan_expiry(const RemoteSegments& segments, const LogHistory& history, const ExpiryRules& rules);

}  // namespace muir::storage
