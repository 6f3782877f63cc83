#pragma once

#include <optional>
#include <vector>

#include "server/replica/fetching/fetch_partition.h"
#include "server/replica/fetching/fetch_session.h"
#include "server/replica/partitions/partition_read.h"
#include "wire/base/result.h"

namespace muir::server {

// The response to a Fetch for one partition.  With an error there are no records, and the offsets are -1, except with
// offset_moved_to_tiered_storage.
struct FetchedPartition {
  FetchTarget target;
  Error error;
  PartitionRead read;

  FetchAnswerMark mark() const {
    return {error || read.records.size_bytes > 0 || read.redirects(),
            read.records.size_bytes > 0,
            error.failed(),
            read.high_watermark,
            read.log_start_offset,
            read.is_idle};
  }
};

}  // namespace muir::server
