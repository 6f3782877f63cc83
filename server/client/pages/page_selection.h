#pragma once

#include <set>

#include "server/client/pages/range_reader.h"

namespace muir::server {

struct PageLimits {
  std::int64_t records_max = 0;
  std::size_t field_bytes_max = 0;  // A key, a value, and all headers together count up to this size.
  std::size_t bytes_max = 0;        // The page ends with the record that reaches it.

  std::size_t bytes_of(const wire::RecordView& record) const;
};

struct PageRequest {
  PageLimits limits;
  bool takes_newest = false;
  std::function<bool(const wire::RecordView&)> is_wanted;
  std::chrono::milliseconds step;      // After this time the page ends early, if it has covered any offset.
  std::chrono::milliseconds time_max;  // After this time it no longer waits for a slow partition.
};

struct RecordAmount {
  std::size_t records = 0;
  std::size_t bytes = 0;
};

struct PageSelection {
  std::map<std::int32_t, std::set<std::int64_t>> offsets;  // By partition.
  OffsetSpans rest;      // The part of each given span that is left for further pages.
  RecordAmount covered;  // The records before `rest`, wanted or not.  Backwards it is an estimate.
  bool is_exact = true;  // False if `time_max` has passed before all partitions were compared and read.
};

// Finds the oldest or the newest wanted records in `spans`.  It merges the partitions by timestamp, and keeps the order
// of offsets within each.  It has to read records, because an offset may be a marker, aborted, or removed by
// compaction.
PageSelection select_page(RangeReader& reader, const OffsetSpans& spans, const PageRequest& request);

// Passes the selected records to `add`.  It leaves in `offsets` those that it has failed to read.
void read_selection(RangeReader& reader, PageSelection& selection, RangeReader::Deadline deadline,
                    const std::function<void(std::int32_t partition, const wire::RecordView&)>& add);

}  // namespace muir::server
