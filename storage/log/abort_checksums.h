#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "storage/log/segment_list.h"

namespace muir::storage {

inline constexpr std::string_view kAbortChecksumsFile = "muir-abort-checksums";

// The checksums of a log's transaction indexes.  Kafka's format has none, and a missing index looks like a segment
// without aborted transactions.  A checksum that is out of date only costs a rebuild of that index.
// Format: docs/internals/formats/transaction-index.md.  Owner: the LogState.
class AbortChecksums {
 public:
  // Ignores what it cannot parse.
  static AbortChecksums parse(std::string_view text);

  bool contradict(Segment& segment) const;

  // Writes the checksums of the first `count` segments if they have changed.  A lack of space or descriptors is no
  // failure.  One call at a time.
  Task<Result<void>> write(Disk& disk, const std::string& directory, const SegmentList& segments, std::size_t count);

 private:
  std::map<Offset, std::int64_t> stored_;  // By base offset.  Empty indexes have no entry.
};

}  // namespace muir::storage
