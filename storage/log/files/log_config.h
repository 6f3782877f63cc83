#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "wire/base/uuid.h"
#include "wire/record/compression_type.h"
#include "wire/record/decompression_limits.h"

namespace muir::storage {

// The settings of a topic that its logs follow, already typed and validated: each with Kafka's name and default.
// May be replaced while the log is open (Log::set_config).
struct LogConfig {
  std::int32_t segment_bytes = 1 << 30;                                    // segment.bytes
  std::int64_t segment_ms = 7LL * 24 * 3600 * 1000;                        // segment.ms
  std::int64_t segment_jitter_ms = 0;                                      // segment.jitter.ms
  std::int32_t segment_index_bytes = 10 << 20;                             // segment.index.bytes
  std::int32_t index_interval_bytes = 4096;                                // index.interval.bytes
  bool preallocate = false;                                                // preallocate
  std::int64_t flush_messages = std::numeric_limits<std::int64_t>::max();  // flush.messages
  std::int64_t flush_ms = std::numeric_limits<std::int64_t>::max();        // flush.ms
  std::int64_t retention_bytes = -1;                                       // retention.bytes; negative: no limit.
  std::int64_t retention_ms = 7LL * 24 * 3600 * 1000;                      // retention.ms; negative: no limit.
  std::int64_t file_delete_delay_ms = 60'000;                              // file.delete.delay.ms
  bool cleanup_delete = true;                                              // cleanup.policy contains delete
  bool cleanup_compact = false;                                            // cleanup.policy contains compact
  double min_cleanable_dirty_ratio = 0.5;                                  // min.cleanable.dirty.ratio
  std::int64_t min_compaction_lag_ms = 0;                                  // min.compaction.lag.ms
  std::int64_t delete_retention_ms = 86'400'000;                           // delete.retention.ms
  std::int64_t max_compaction_lag_ms = std::numeric_limits<std::int64_t>::max();            // max.compaction.lag.ms
  std::int32_t max_message_bytes = 1'048'588;                                               // max.message.bytes
  wire::TimestampType message_timestamp_type = wire::TimestampType::create_time;            // message.timestamp.type
  std::int64_t message_timestamp_before_max_ms = std::numeric_limits<std::int64_t>::max();  // ...before.max.ms
  std::int64_t message_timestamp_after_max_ms = 3'600'000;                                  // ...after.max.ms
  bool reserves_space = false;                       // The log can grow a little on a full disk.  No setting.
  std::uint32_t resume_point_bytes = 8 << 20;        // See ResumePoints.  No setting.
  std::optional<wire::CompressionType> compression;  // compression.type; nothing: `producer`.
  std::int32_t compression_gzip_level = -1;          // compression.gzip.level
  std::int32_t compression_lz4_level = 9;            // compression.lz4.level
  std::int32_t compression_zstd_level = 3;           // compression.zstd.level

  std::int32_t max_decompressed_message_bytes = 2'147'483'639;  // max.decompressed.message.bytes: one record.

  // Tiered storage.  Values that Kafka derives from other keys are resolved; negative ones mean no limit.
  bool is_tiered = false;                   // remote.storage.enable: the log may start below its first segment.
  bool uploads_segments = false;            // Local retention applies, and only to segments that are uploaded.
  std::int64_t local_retention_bytes = -1;  // local.retention.bytes
  std::int64_t local_retention_ms = -1;     // local.retention.ms
  std::int64_t remote_copy_lag_bytes = -1;  // remote.copy.lag.bytes
  std::int64_t remote_copy_lag_ms = 0;      // remote.copy.lag.ms

  bool is_copy = false;       // A link sets the log start, which takes the place of retention.
  bool is_closed = false;     // A switch has moved the topic, so clients cannot append.
  bool is_protected = false;  // Clients cannot delete records.

  // While this is set, removed segments move to the kept log of that id, unless the former limits would have
  // removed them too.
  Uuid kept_id;
  std::vector<Uuid> former_kept_ids;  // Their kept logs are completed and closed before that of `kept_id` begins.
  std::int64_t former_retention_ms = -1;
  std::int64_t former_retention_bytes = -1;
  // A topic that has returned with another id or name keeps these for encryption and for tiered objects.
  Uuid original_id;
  std::string original_name;

  // A broker's, not a topic's.
  std::int64_t producer_id_expiration_ms = 86'400'000;    // producer.id.expiration.ms
  std::int64_t decompressed_batch_max_bytes = 256 << 20;  // muir.decompressed.batch.max.bytes

  wire::DecompressionLimits decompression_limits() const {
    return {static_cast<std::size_t>(decompressed_batch_max_bytes), max_decompressed_message_bytes};
  }

  // The limits for the segments on the disk.
  std::int64_t disk_retention_bytes() const { return uploads_segments ? local_retention_bytes : retention_bytes; }
  std::int64_t disk_retention_ms() const { return uploads_segments ? local_retention_ms : retention_ms; }

  // After how long a segment is closed: a compacted log rolls in time for max.compaction.lag.ms.
  std::int64_t segment_ms_max() const {
    return cleanup_compact && max_compaction_lag_ms > 0 ? std::min(max_compaction_lag_ms, segment_ms) : segment_ms;
  }
};

}  // namespace muir::storage
