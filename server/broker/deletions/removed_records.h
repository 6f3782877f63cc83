#pragma once

#include <optional>
#include <vector>

#include "server/metadata/links/deletion_calls.h"

namespace muir::server {

// How the removed records of one partition return.
struct RecordsChoice {
  std::vector<KeptLog> logs;     // They have the same range and return together, so that they can repair each other.
  std::optional<KeptJoin> join;  // Set if other disks have the records before that range.
  bool is_complete = false;
  bool is_complete_after_join = false;
};

// Chooses among the kept logs of one partition, of which there is at least one.  Earlier logs are preferred.  With
// `all_respond`, no broker that has had the partition is missing among those that were asked.  Pure.
RecordsChoice choose_records(std::vector<KeptLog> logs, std::size_t replica_count, bool all_respond);

}  // namespace muir::server
