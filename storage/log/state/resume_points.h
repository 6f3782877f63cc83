#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "storage/log/producers/producer_state.h"
#include "storage/log/segment/segment.h"

namespace muir::storage {

struct LogState;

inline constexpr std::string_view kResumePointFile = "muir-resume-point";

// The state of a log after a synced batch within a segment.  Format: storage/log/log-directory.md.
struct ResumePoint {
  std::int64_t base_offset = 0;  // Of the segment.
  std::int64_t end_offset = 0;   // These five describe the batch.
  std::int64_t batch_position = 0, end_position = 0, batch_crc = 0, leader_epoch = 0;
  std::int64_t offset_entries = 0, last_indexed_offset = 0, time_entries = 0, last_indexed_time = 0;
  std::int64_t abort_checksum = 0;
  std::int64_t max_timestamp = 0, offset_of_max_timestamp = 0;
  std::vector<ProducerEntry> producers;

  static std::optional<ResumePoint> parse(ByteView bytes);
};

// Keeps the newest resume point of a log in a file, so that a recovery or a truncation reads only the batches after it.
// A point counts only if the segment still has its batch, so the file may be old, torn or missing.
class ResumePoints {
 public:
  static constexpr std::int64_t kIntervalMs = 60'000;

  explicit ResumePoints(LogState& log) : log_(log) {}

  // Returns whether the active segment has grown enough since the last point.
  bool is_worthwhile() const;

  struct Draft {
    Offset end_offset;
    OwnedBytes bytes;  // Empty if the last batch is not where it should be.
    std::vector<FilePtr> indexes;
  };
  // Describes the end of the log.  The caller has the turn of `changes`.
  Task<Result<Draft>> draft();
  // The caller has flushed the log up to the draft, and has the turn of `flushes`.
  Task<Result<void>> store(const Draft& draft);

  // Returns the stored point if it belongs to this segment as it is now.
  Task<std::optional<ResumePoint>> find_in(std::shared_ptr<Segment> segment);
  void load_producers(const ResumePoint& point, ProducerState& producers) const;
  // Cuts the loaded indexes back to the point.  If they do not match it, returns false, and they have to be rebuilt.
  static Task<bool> rewind_indexes(const ResumePoint& point, Segment& segment);

 private:
  LogState& log_;
};

}  // namespace muir::storage
