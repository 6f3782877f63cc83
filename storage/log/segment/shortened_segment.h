#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "storage/log/segment/segment.h"

namespace muir::storage {

// A closed segment whose indexes describe batches beyond the end of its file.
struct ShortenedSegment {
  std::uint32_t indexed_bytes = 0;  // The indexes are valid for a file of at least this size.
  bool is_torn = false;             // The file does not end in an intact batch.
};

// Returns nothing if the indexes do not prove a loss; they may be the damaged files.  `next_base_offset` is that of the
// next segment.  Reads the whole segment.  Blocking: `disk` must respond inline.
Result<std::optional<ShortenedSegment>> check_for_lost_end(Disk& disk, const std::string& directory, Segment& segment,
                                                           Offset next_base_offset);

}  // namespace muir::storage
