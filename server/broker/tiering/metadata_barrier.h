#pragma once

#include <cstdint>

#include "server/broker/tiering/tiering_context.h"

namespace muir::server {

// Proves that this broker's view of the cluster is current, before it deletes the only copy of records (ADR 129).
// Owner: the SegmentRemover, on the first shard.
class MetadataBarrier {
 public:
  explicit MetadataBarrier(TieringContext& context) : context_(context) {}

  // Returns true when the partitions have applied all metadata that was committed before the call.  Callers share one
  // request to the controller.
  Task<bool> pass();

 private:
  Task<bool> commit_and_read_back();

  TieringContext& context_;
  storage::AppendQueue turns_;
  std::uint64_t attempts_ = 0;
  bool has_last_passed_ = false;
};

}  // namespace muir::server
