#pragma once

#include "server/client/pages/range_reader.h"
#include "server/client/records/offset_choice.h"

namespace muir::server {

// One end of a range, in all partitions.
struct RangeBound {
  OffsetChoice choice;  // Not `stored`.
  ByPartition cursor;   // Replaces `choice` for the partitions that it has.
};

// Returns the part of each healthy partition that lies between the bounds and is committed now.
OffsetSpans find_spans(RangeReader& reader, const std::vector<std::int32_t>& partitions, const RangeBound& from,
                       const RangeBound& until);

}  // namespace muir::server
