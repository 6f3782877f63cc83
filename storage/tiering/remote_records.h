#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "storage/tiering/remote_segment.h"

namespace muir::storage {

inline constexpr std::string_view kRemoteLogMetadataTopic = "__remote_log_metadata";

// A record of __remote_log_metadata.  Format: storage/tiering/remote-log-metadata.md.
// In the state copy_started it adds a segment.  Otherwise it is an update, which has only the id, the broker, the time
// of the event, the custom metadata and the state.
struct RemoteRecord {
  RemotePartition partition;
  RemoteSegment segment;

  bool operator==(const RemoteRecord&) const = default;
};

// Returns the value of the record.  Its key is null.
OwnedBytes encode_remote_record(const RemoteRecord& record);

// Returns nothing for a malformed value, and for the types that brokers do not write.
std::optional<RemoteRecord> decode_remote_record(ByteView value);

// Returns the partition of __remote_log_metadata that has the records of a tiered partition.
PartitionId metadata_partition_of(const Uuid& topic_id, PartitionId partition, std::int32_t partition_count);

}  // namespace muir::storage
