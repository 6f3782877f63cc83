#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/disk/disk.h"
#include "wire/base/ids.h"

namespace muir::storage {

// Stands for the end of the skipped offsets of a log that may skip them anywhere.
inline constexpr Offset kSkipsAnywhere{std::numeric_limits<std::int64_t>::max()};

// What a replica knows about its own log, and could not tell from the batches.  It is stored in the name of an empty
// file that ends in ".deleted".  Apache Kafka and earlier releases remove such files when they open a log, so a mark
// also proves that no other broker has changed the log.  Without a mark nothing is known, which is always safe.
// Format: storage/log/log-directory.md.
// Owner: the LogState.  A caller that changes it has the turn of `changes`.
class LogMark {
 public:
  struct Facts {
    // Compaction, here or before the records were copied, has left no gap that ends above this offset.
    Offset skips_end = kSkipsAnywhere;
    // At this time the records below this offset had all tombstones and markers that a replica needs.
    Offset complete_end{0};
    std::int64_t complete_at_ms = 0;

    bool operator==(const Facts&) const = default;
  };

  // `directory` belongs to the log.
  LogMark(Disk& disk, const std::string& directory) : disk_(disk), directory_(directory) {}

  // Takes the mark from the names of the directory, if they have exactly one.
  void load(const std::vector<std::string>& names);

  bool exists() const { return exists_; }
  const Facts& facts() const { return facts_; }
  Offset skips_end() const { return facts_.skips_end; }
  std::string name() const;  // Empty if there is no mark.

  // Replaces the facts.  A crash can undo that until sync(), so the old ones must stay true until then.  Without space
  // or descriptors the log has no mark afterwards.
  Task<Result<void>> store(Facts facts);
  Task<Result<void>> sync();

  // Makes it true, durably, that offsets may be skipped up to `end`.  Called before that is done.
  Task<Result<void>> allow_skips_before(Offset end);

 private:
  Disk& disk_;
  const std::string& directory_;
  Facts facts_;
  bool exists_ = false;
  bool is_synced_ = false;  // The disk has the present `skips_end`.
};

}  // namespace muir::storage
