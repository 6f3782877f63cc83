#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "storage/raft/log_position.h"
#include "wire/base/bytes.h"
#include "wire/base/ids.h"

namespace muir::server {

// One committed batch of the metadata log.  A control batch, which is only for the quorum itself, has no records here.
// All views belong to the caller and are valid only during the call.
struct CommittedBatch {
  Offset base_offset;
  Offset end_offset;  // Exclusive.
  Epoch epoch;
  std::int64_t timestamp_ms = 0;
  std::size_t size_bytes = 0;         // The batch's size in the log; snapshots depend on it.
  std::span<const ByteView> records;  // Whole frames, in offset order without gaps; empty for a control batch.
};

// The state of the cluster before `id.offset`.
struct LoadedSnapshot {
  storage::OffsetAndEpoch id;
  std::int64_t last_contained_timestamp_ms = 0;
  std::span<const ByteView> records;  // Whole frames, in order.
};

// Receives the metadata log, for example for the controller or the broker's image.  Called on the quorum's thread, one
// call at a time.  It must not call back into the quorum except for append(), and must outlive it.
class MetadataListener {
 public:
  virtual ~MetadataListener() = default;

  // Replaces the whole state.  Called first if there is a snapshot, and again if the log no longer has the next record.
  virtual void on_load_snapshot(const LoadedSnapshot& snapshot) = 0;

  // Called in offset order, once for each batch.
  virtual void on_committed(const CommittedBatch& batch) = 0;

  // This node leads `epoch`, and the listener has received everything below its first offset: it may now append().
  virtual void on_leader(Epoch epoch) = 0;

  // This node no longer leads.  Uncommitted records may be lost: the listener returns to the last on_committed.
  virtual void on_resigned(Epoch epoch) = 0;

  // This node still leads, but had no disk space for the uncommitted records: return to the last on_committed.
  virtual void on_withdrawn() = 0;
};

}  // namespace muir::server
