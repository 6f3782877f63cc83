#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "storage/log/log_truncator.h"
#include "storage/log/state/log_state.h"

namespace muir::storage {

// A closed segment and the state of its log at its end.  The slices pin their files.
struct ClosedSegment {
  Offset base_offset;
  std::int64_t largest_timestamp = 0;
  FileSlice log;
  FileSlice offset_index;
  FileSlice time_index;
  FileSlice transaction_index;  // Has no file if it is empty.
  LogPrefix prefix;             // Ends at the base offset of the next segment.
};

// The local segments that the store does not have yet.
struct UploadBacklog {
  std::uint64_t closed_segments = 0;
  std::uint64_t closed_bytes = 0;
  std::uint64_t only_local_bytes = 0;  // With the active segment, and without one that is partly uploaded.
};

// The part of a log that knows which of its records are in a remote store (KIP-405).  It does not use the store.
// Owner: the Log.
class LogTiering {
 public:
  explicit LogTiering(LogState& state) : state_(state) {}
  LogTiering(const LogTiering&) = delete;

  // Returns the first offset that can be read from the disk.  Only a tiered log has records below it.
  Offset local_start_offset() const { return state_.local_start_offset(); }
  bool has_remote_part() const { return is_remote(state_.log_start_offset); }
  bool is_remote(Offset offset) const {
    return state_.config.is_tiered && state_.log_start_offset <= offset && offset < local_start_offset();
  }

  // Returns the offset below which the store has all records.  0 if it has none, or if that is not known yet.
  Offset uploaded_end() const { return state_.uploaded_end; }
  // Changes whenever the log is truncated.  Knowledge about the store is valid only for one such number.
  std::uint64_t truncations() const { return state_.truncations; }
  void set_uploaded_end(Offset offset);

  // After the first call, local retention removes only records that this broker has seen in its store.
  void note_seen_in_store(Offset end) { state_.seen_end = std::max(end, seen_end()); }
  Offset seen_end() const { return state_.seen_end.value_or(Offset{0}); }
  // Returns the end of the uploaded segments that were past local retention at its last check.
  Offset freeable_end() const { return std::min(state_.freeable_end, state_.uploaded_end); }

  // Only the leader counts the bytes, because the store has one copy.
  std::uint64_t remote_bytes() const { return remote_bytes_; }
  std::uint64_t remote_segment_count() const { return remote_segment_count_; }
  void set_remote_size(std::uint64_t bytes, std::uint64_t segments) {
    remote_bytes_ = bytes;
    remote_segment_count_ = segments;
  }

  UploadBacklog backlog(Offset uploaded_end) const;
  // Returns how long ago the first segment with records that are not uploaded got its first one.  0 if there is none,
  // and -1 until the log has been told what the store has.
  std::int64_t upload_wait_ms() const;
  // Reads what that needs of a segment from before the log was opened.
  Task<void> learn_upload_wait();
  // As Segment::is_older_than(), for the active segment of a log that uploads.
  bool must_roll(std::int64_t age_ms, std::int64_t held_ms) const {
    return state_.config.uploads_segments &&
           state_.segments.active()->is_older_than(std::min(age_ms, state_.config.segment_ms), held_ms,
                                                   state_.clock.wall_ms());
  }

  // Returns the size of the segment with the first offset that is not uploaded, if that segment is closed, stable, and
  // past remote.copy.lag.ms or remote.copy.lag.bytes.
  std::optional<std::uint32_t> next_upload_bytes() const;
  // Opens that segment.  Returns nothing if there is none, or if the log was cut meanwhile.
  Task<Result<std::optional<ClosedSegment>>> open_next_upload();

  // Returns the state of the log at the base offset of a segment.  Replays batches if there is no snapshot there.
  Task<Result<LogPrefix>> prefix_before(Offset base_offset);

  // Puts back the older epochs of a log that has lost its leader-epoch-checkpoint.
  void restore_epochs(const std::vector<EpochEntry>& older);

 private:
  std::shared_ptr<Segment> first_waiting() const;
  std::optional<std::size_t> next_upload() const;
  bool has_waited_for_upload(std::size_t index) const;
  Task<Result<ClosedSegment>> open(std::size_t index);
  Task<Result<FileSlice>> open_index(Offset base_offset, std::string_view suffix, std::uint64_t size_bytes);

  LogState& state_;
  std::uint64_t remote_bytes_ = 0;
  std::uint64_t remote_segment_count_ = 0;
};

}  // namespace muir::storage
