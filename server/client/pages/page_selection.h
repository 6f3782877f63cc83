#pragma once

#include "server/client/pages/range_reader.h"

namespace muir::server {

struct PageLimits {
  std::int64_t records_max = 0;
  std::size_t field_bytes_max = 0;  // A key, a value, and all headers together count up to this size.
  std::size_t bytes_max = 0;        // The page ends with the record that reaches it.

  std::size_t bytes_of(const wire::RecordView& record) const;
};

struct PageSelection {
  OffsetSpans selected;
  OffsetSpans rest;      // The part of each given span that is left for further pages.
  bool is_exact = true;  // False if the deadline has come before all partitions were compared.
};

// Finds the oldest or the newest records in `spans`.  It merges the partitions by timestamp, and keeps the order of
// offsets within each.  It has to read records, because an offset may be a marker, aborted, or removed by compaction.
PageSelection select_page(RangeReader& reader, const OffsetSpans& spans, bool takes_newest, const PageLimits& limits,
                          RangeReader::Deadline deadline);

}  // namespace muir::server
