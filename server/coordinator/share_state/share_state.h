#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "wire/base/uuid.h"
#include "wire/codec/error_code.h"

// The durable state of a share partition (KIP-932), and the results of operations on it.
namespace muir::server {

// One partition of a topic, as one share group consumes it.
struct SharePartitionKey {
  std::string group_id;
  Uuid topic_id;
  std::int32_t partition = 0;

  // Returns the key of FindCoordinator, which also selects the partition of __share_group_state.
  std::string coordinator_key() const {
    return group_id + ':' + topic_id.to_string() + ':' + std::to_string(partition);
  }

  auto operator<=>(const SharePartitionKey&) const = default;
};

// Consecutive records with the same delivery state and delivery count.  Both offsets are inclusive, as on the wire.
struct ShareStateBatch {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::int8_t delivery_state = 0;  // 0 available, 2 acknowledged, 3 archiving, 4 archived.
  std::int16_t delivery_count = 0;

  bool operator==(const ShareStateBatch&) const = default;
};

struct ShareState {
  std::int32_t state_epoch = 0;               // Raised by each initialization.  Fences writers that read before it.
  std::int32_t leader_epoch = 0;              // Of the topic's partition.  Fences earlier leaders.
  std::int64_t start_offset = -1;             // -1 until the leader has applied share.auto.offset.reset.
  std::int32_t delivery_complete_count = -1;  // Finished records at or after the start offset; -1 if unknown.
  std::vector<ShareStateBatch> batches;

  bool operator==(const ShareState&) const = default;
};

// The result of an operation on the state of one share partition.
struct ShareStateResult {
  wire::ErrorCode error = wire::ErrorCode::NONE;
  std::string message;  // Empty if the error's own message applies.
  ShareState state;     // Set only by reads that succeed.
};

}  // namespace muir::server
