#pragma once

#include "storage/log/stray_directories.h"
#include "wire/base/uuid.h"

namespace muir::storage {

struct LogState;

// A kept log is the remains of a deletion that can be undone.  Its file muir-remains has these numbers.
struct KeptMark {
  Offset start{0};
  Offset high_watermark{0};
  Offset end{0};
  Epoch leader_epoch = kNoEpoch;
  bool is_whole = true;  // False after a restart, which may have followed a power cut.
};

std::string kept_log_path(const std::string& log_dir, std::string_view topic, PartitionId partition, const Uuid& id);
// Returns whether a stray directory with this topic id is a kept log.
bool is_kept_log(const FoundPartition& found, const Uuid& id);

std::optional<KeptMark> parse_kept_mark(std::string_view line);
// Returns nothing if the mark is missing or damaged.
Task<std::optional<KeptMark>> read_kept_mark(Disk& disk, std::string directory);
Task<Result<void>> write_kept_mark(Disk& disk, std::string directory, KeptMark mark);

// A crash leaves nothing that passes for a whole log.
Task<Result<void>> remove_kept_log(Disk& disk, std::string directory);
// Leaves the mark, which then shows that records are missing.
Task<Result<void>> remove_kept_segments(Disk& disk, std::string directory);

// Moves the segments that a log removes to the kept log of LogConfig::kept_id.  Failures lose only kept records.
// Its user holds the log's turn for changes.
class SegmentKeeper {
 public:
  explicit SegmentKeeper(LogState& log);

  // Stores the log start before it rises, so that older records do not return.
  Task<void> note_start();
  // Prepares the removal of the first `count` segments, and returns how many of them are not to be kept.
  Task<std::size_t> prepare(std::size_t count);
  // Copies the batches of the first segment that begin below the log start.  Returns the end of the kept log.
  Task<Result<Offset>> copy_head();

  const std::string& path() const { return path_; }

 private:
  Task<Result<void>> extend(KeptMark mark, Offset from, Offset to);

  LogState& log_;
  const std::string path_;  // Empty if nothing is kept.
};

}  // namespace muir::storage
