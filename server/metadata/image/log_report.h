#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "server/metadata/image/partition_key.h"
#include "wire/base/bytes.h"

namespace muir::server {

// A broker that registers with this feature reports its logs while their partitions have no leader (ADR 133).  The
// reports are a tagged field of an AlterPartition request without topics, which other controllers ignore.
inline constexpr std::string_view kLogReportsFeature = "muir.log.reports";
inline constexpr std::uint32_t kLogReportsTag = 10'000;
// This field has the same form.  It names partitions whose leaders lack records that the sender knows as committed.
inline constexpr std::uint32_t kObjectionsTag = 10'001;
inline constexpr std::size_t kLogReportsPerRequestMax = 2000;

// The end of one replica's log.  It does not change while the partition has no leader.
struct LogReport {
  static constexpr std::size_t kEpochsMax = 8;

  struct EpochStart {
    Epoch epoch;
    Offset offset;
    bool operator==(const EpochStart&) const = default;
  };

  bool operator==(const LogReport&) const = default;

  PartitionKey partition;
  Epoch leader_epoch;              // Of the partition, in the metadata.
  Offset end_offset = kNoOffset;   // kNoOffset: the replica is offline.
  Offset committed_end{0};         // Its high watermark, which is above the end after a loss of records.
  std::vector<EpochStart> epochs;  // The last ones that have records, oldest first.
};

OwnedBytes encode_log_reports(std::span<const LogReport> reports);

// Returns nothing if the bytes are malformed or exceed the limits above.
std::optional<std::vector<LogReport>> decode_log_reports(ByteView bytes);

}  // namespace muir::server
