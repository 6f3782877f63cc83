#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "server/broker/links/source/link_names.h"
#include "server/broker/links/state/state_section.h"
#include "server/metadata/calls/link_error.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {

// One batch of an internal topic of the source, filtered and renamed.
struct StateBatch {
  static constexpr std::size_t kBytesMax = 64 << 20;  // Limits its decompressed records, and the memory of its changes.

  // Returns whether no record is missing from `offset` to the end of the batch.
  bool follows(std::int64_t offset) const { return end_offset - offset == record_count; }

  std::int64_t end_offset = 0;
  std::int64_t record_count = 0;
  std::int64_t identity = 0;  // Its leader epoch and its CRC.
  std::int64_t producer_id = -1;
  std::optional<bool> is_commit;  // Set for a marker.
  std::vector<StateChange> changes;
  std::size_t bytes = 0;  // The size of the changes as entries.
};

// Decodes the first batches of a Fetch response, in any message format.  It stops after some megabytes, and fails when
// `is_cancelled` is set.  The bytes are not trusted.  Call it on the thread pool.
LinkResult<std::vector<StateBatch>> decode_state_batches(const LinkNames& names, FollowedTopic topic, ByteView batches,
                                                         const std::atomic<bool>& is_cancelled);

// Moves the changes of the batch into the section.
Task<void> apply_state_batch(StateBatch& batch, StateSection& section, TurnBudget& budget);

}  // namespace muir::server
