#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/encryption/log_cipher.h"
#include "storage/log/log_appender.h"
#include "storage/log/state/log_state.h"

namespace muir::storage {

// Finds the damaged batches of one segment, and overwrites them with the same batches of another replica (ADR 069).
// Positions in the file do not change, so the indexes stay valid and readers continue meanwhile.  In an encrypted log
// a batch that is not authentic counts as damaged, and its replacement is encrypted by a new data key.
// Owner: one task on the shard of the log.
class SegmentRepair {
 public:
  // Returns the batches of another replica, from the one that contains the offset on.  Empty if there are none.
  using Source = std::function<Task<OwnedBytes>(Offset)>;

  static constexpr std::uint32_t kStepBytes = 1 << 20;
  static constexpr std::size_t kPatchBytesMax = std::size_t{64} << 20;

  // Called by Log::begin_repair().
  // `file` is the path of the segment, as in a CorruptBatch.  `log` outlives this object.  Damage that is longer than
  // `patch_bytes_max` without an intact batch between is not repaired.
  SegmentRepair(LogState& log, LogAppender& appender, const std::string& file, std::vector<Source> sources,
                std::size_t patch_bytes_max);

  bool is_finished() const { return at_.position >= size_bytes_; }
  std::uint64_t repaired_bytes() const { return repaired_bytes_; }

  // After step() has failed with corrupt_batch: where the segment begins, and the first record that is not repaired.
  Offset base_offset() const { return segment_->base_offset(); }
  Offset damaged_offset() const { return std::max(at_.offset, log_.log_start_offset); }

  // Verifies about kStepBytes more, and repairs the first damage in them durably.  Fails with corrupt_batch if no
  // source has batches that fit, with segments_changed if the segment was deleted, compacted or truncated, or as the
  // disk.
  Task<Result<void>> step();

 private:
  // The border between two batches.
  struct Border {
    std::uint32_t position = 0;
    Offset offset;  // The batches before it end here.
  };

  bool is_unchanged() const;
  bool is_of_this_log(const wire::BatchView& batch) const;
  Task<Result<void>> begin();
  Task<Result<bool>> find_damage();
  Task<Result<void>> check_batch(BatchScanner& scanner);
  Task<bool> file_has(std::uint64_t position, ByteView bytes);
  Task<bool> file_has_batch(std::uint64_t position, ByteView batch);
  Task<OwnedBytes> fetch(const Source& source, Offset offset);
  Task<OwnedBytes> fetch_same_batch(const Source& source);
  Task<OwnedBytes> fetch_up_to_intact_batch(const Source& source);
  Task<Result<void>> overwrite(ByteView patch);

  LogState& log_;
  LogAppender& appender_;
  const std::vector<Source> sources_;
  const std::size_t patch_bytes_max_;
  const std::uint64_t truncations_;   // How often the log had been truncated when the repair began.
  std::shared_ptr<Segment> segment_;  // Null if the log has no such segment.
  FilePtr file_;
  std::shared_ptr<const LogCipher> cipher_;  // Null unless the log is encrypted.
  WriteKey write_key_;
  std::uint32_t size_bytes_ = 0;  // Both as they were when the repair began: later appends are not checked.
  Offset end_offset_;
  Border at_;                             // All batches before it are intact.
  std::optional<Border> before_gap_;      // The start of the previous batch, if offsets are missing before that one.
  std::optional<Offset> claimed_offset_;  // The base offset in the header of the damaged batch, if it is possible.
  std::optional<std::uint32_t> patched_at_;
  std::uint64_t repaired_bytes_ = 0;
};

}  // namespace muir::storage
