#include "storage/log/segment/deletable_segments.h"

namespace muir::storage {

template <class Condition>
std::size_t DeletableSegments::count(Condition condition) const {
  std::size_t count = 0;
  for (std::size_t i = 0; i < segments_.size(); ++i, ++count) {
    const bool is_active = i + 1 == segments_.size();
    const Offset end_offset = is_active ? bounds_.log_end_offset : segments_[i + 1]->base_offset();
    if (is_active && segments_[i]->size_bytes() == 0) break;
    if (bounds_.high_watermark < end_offset || !condition(*segments_[i], is_active, end_offset)) break;
  }
  return count;
}

std::size_t DeletableSegments::below_log_start() const {
  return count([&](const Segment&, bool is_active, Offset end_offset) {
    return (!is_active || config_.is_copy) && end_offset <= bounds_.log_start_offset;
  });
}

std::size_t DeletableSegments::by_size() const {
  const auto bytes = static_cast<std::int64_t>(segments_.size_bytes());
  const std::int64_t bytes_max = is_local_ ? config_.local_retention_bytes : config_.retention_bytes;
  if (bytes_max < 0 || bytes < bytes_max) return 0;
  std::int64_t excess = bytes - bytes_max;
  return count([&](const Segment& segment, bool, Offset) {
    if (excess < segment.size_bytes()) return false;
    excess -= segment.size_bytes();
    return true;
  });
}

std::size_t DeletableSegments::by_time(std::int64_t now_ms) const {
  if ((is_local_ ? config_.local_retention_ms : config_.retention_ms) < 0) return 0;
  return count([&](const Segment& segment, bool, Offset) {
    if (is_local_) return segment.local_age_ms(now_ms) > config_.local_retention_ms;
    return now_ms - segment.largest_timestamp() > config_.retention_ms;
  });
}

}  // namespace muir::storage
