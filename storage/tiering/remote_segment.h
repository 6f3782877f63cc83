#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "storage/log/files/leader_epochs.h"
#include "wire/base/bytes.h"
#include "wire/base/ids.h"
#include "wire/base/uuid.h"

namespace muir::storage {

// Identifies a partition in the store and in __remote_log_metadata.
struct RemotePartition {
  std::string topic;  // With the prefix of its tenant.
  Uuid topic_id;
  PartitionId partition;

  bool operator==(const RemotePartition&) const = default;
};

// The values are stored in __remote_log_metadata.  Only a segment in the state copy_finished may be read.
enum class RemoteState : std::int8_t { copy_started = 0, copy_finished = 1, delete_started = 2, delete_finished = 3 };

// One attempt to upload a segment (KIP-405).  Each attempt has a new id, so an object is never overwritten.
struct RemoteSegment {
  Uuid id;
  Offset start_offset;
  Offset last_offset;  // Inclusive: the base offset of the next segment, minus 1.
  NodeId broker;
  std::int32_t size_bytes = 0;  // Before compression and encryption by the SegmentStore.
  std::int64_t max_timestamp_ms = 0;
  std::int64_t event_timestamp_ms = 0;
  std::vector<EpochEntry> epochs;  // Sorted, and not empty.  The first one may begin after start_offset.
  std::optional<OwnedBytes> custom_metadata;
  RemoteState state = RemoteState::copy_started;
  bool is_txn_index_empty = false;

  Offset end_offset() const { return last_offset + 1; }
  bool operator==(const RemoteSegment&) const = default;
};

}  // namespace muir::storage
