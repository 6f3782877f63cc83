#pragma once

#include <map>
#include <string>
#include <string_view>

#include "storage/log/files/leader_epochs.h"
#include "storage/log/segment/segment_list.h"

namespace muir::storage {

inline constexpr std::string_view kSegmentInventoryFile = "muir-segments";

// Lists segments with their sizes and the checksums of their transaction indexes.  Without it a missing index looks
// like a segment without aborted transactions, and a missing segment like a compacted or an uploaded one.  Other
// brokers do not update it, so the sizes count only beside a LogMark.  Format: storage/log/log-directory.md.
// Owner: the LogState.
class SegmentInventory {
 public:
  static constexpr std::int64_t kAnySize = -1;

  struct Entry {
    std::int64_t size_bytes = kAnySize;
    std::int64_t abort_checksum = 0;

    bool operator==(const Entry&) const = default;
  };
  using Entries = std::map<Offset, Entry>;  // By base offset.

  // Ignores what it cannot parse.
  static SegmentInventory parse(std::string_view text);

  const Entries& entries() const { return stored_; }
  bool has_sizes() const;
  Entries without_sizes() const;
  bool has_other_aborts(Segment& segment) const;
  bool has_other_size(const Segment& segment) const;

  // Writes the file if the entries have changed.  Without space or descriptors it removes the file.  One call at a
  // time.
  Task<Result<void>> write(Disk& disk, const std::string& directory, Entries entries);

 private:
  Entries stored_;
};

// The inventory has a checksum of the leader epochs before the active segment under this offset, so that a start need
// not read old segments.
inline constexpr Offset kEpochsInInventory{-1};

// Returns that entry for the epochs that start below `end`.
SegmentInventory::Entry checksum_of_epochs(const LeaderEpochs& epochs, Offset end);

}  // namespace muir::storage
