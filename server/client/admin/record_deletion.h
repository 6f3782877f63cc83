#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "server/client/connection/cluster_layout.h"

namespace muir::server::operations {

struct RecordDeletion {
  enum class Before : std::uint8_t {
    end,
    offset,  // `value`, which must not be beyond the end of any of the partitions.
    time,    // The first record at or after `value`, in milliseconds since 1970; the end if there is none.
  };

  std::string topic;
  std::set<std::int32_t> partitions;  // None means all.
  Before before = Before::offset;
  std::int64_t value = 0;
  bool is_dry_run = true;
};

// Advances the start offsets of partitions.  Deletes nothing unless the leaders of all of them respond.
// {"name", "is_dry_run", "offsets": [{"topic", "partition", "old_offset", "new_offset"}]}
// A dry run also has "removal": see removal_preview.h.
JsonResult delete_records(ClusterConnection& cluster, const RecordDeletion& deletion);

}  // namespace muir::server::operations
