#pragma once

#include "storage/log/segment/segment_list.h"

namespace muir::storage {

// Selects retention.* or local.retention.*.
enum class RetentionKind : std::uint8_t { total, local };

// How many of a log's segments, oldest first, may be deleted now, by each of the three rules.  None that reaches above
// the high watermark, nor an empty active one.
class DeletableSegments {
 public:
  struct Bounds {
    Offset log_start_offset;
    Offset high_watermark;
    Offset log_end_offset;
  };

  DeletableSegments(const SegmentList& segments, const LogConfig& config, Bounds bounds, RetentionKind kind)
      : segments_(segments), config_(config), bounds_(bounds), is_local_(kind == RetentionKind::local) {}

  std::size_t below_log_start() const;
  std::size_t by_size() const;                     // retention.bytes
  std::size_t by_time(std::int64_t now_ms) const;  // retention.ms

 private:
  template <class Condition>
  std::size_t count(Condition condition) const;

  const SegmentList& segments_;
  const LogConfig& config_;
  Bounds bounds_;
  bool is_local_;
};

}  // namespace muir::storage
