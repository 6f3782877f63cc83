#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "server/client/connection/cluster_connection.h"

namespace muir::server::operations {

// {"groups": [{"group_id", "type", "state", "protocol_type", "coordinator_id"}], "warnings"}
// The type is "classic", "consumer", "share" or "streams".  Fails only if no broker responds.
JsonResult list_groups(ClusterConnection& cluster);

// {"group_id", "type", "state", "protocol_type", "assignor", "coordinator_id", "is_partial", PROGRESS,
//  "members": [{"member_id", "instance_id", "client_id", "host", "assignment": [{"topic", "partitions": [INDEX]}]}],
//  "offsets": [{"topic", "partition", "offset", "end_offset", "member_ids": [ID], PROGRESS}],
//  "warnings"}
// PROGRESS is "lag", "lag_seconds" and "status".  "offsets" has each partition of the topics with an assignment or an
// offset: the committed one, or the start offset of a share group.  The assignment in a streams group is what the
// active tasks read.
JsonResult describe_group(ClusterConnection& cluster, const std::string& group_id);

// Deletes a group without members, and its offsets.
// {"group_id"}
JsonResult delete_group(ClusterConnection& cluster, const std::string& group_id);

struct OffsetReset {
  enum class Target : std::uint8_t {
    earliest,
    latest,
    offset,  // `value`, or the nearest offset that the partition has.
    time,    // The first record at or after `value`, in milliseconds since 1970; the end if there is none.
    shift,   // The current offset plus `value`, or the nearest one.
    none,    // Deletes the offsets.
  };

  std::string group_id;
  // The partitions of each topic; none means all.  Without topics: all those in which the group has offsets.
  std::map<std::string, std::set<std::int32_t>> topics;
  Target target = Target::earliest;
  std::int64_t value = 0;
  bool is_dry_run = true;
};

// Moves the offsets of a group without members.  Creates a classic group if there is none.
// {"group_id", "is_dry_run", "offsets": [{"topic", "partition", "old_offset", "new_offset", "change"}]}
// The change counts only offsets that the log has, from its start if there is no old offset.
JsonResult reset_offsets(ClusterConnection& cluster, const OffsetReset& reset);

}  // namespace muir::server::operations
