#pragma once

#include "server/broker/links/links.h"
#include "server/metadata/links/deletion_calls.h"
#include "server/metadata/state/deletions.h"

namespace muir::server {

// These run on the first shard.

// Returns when this broker has applied the change.
Task<LinkResult<DeletionOutcome>> commit_deletion_change(Links& calls, DeletionChange change);

// The kept logs with which one deletion can be undone.
struct ReturnPlan {
  TopicReturn wanted;  // Without its name.
  std::int64_t offset_count = 0;
  std::string problem;       // Names the partitions that may lack records.
  bool is_fetching = false;  // Records are still being copied from the tiered store or another disk.
  bool has_failed_copy = false;
  std::vector<KeptJoin> joins;
};

// Returns a plan for each note, after the running brokers have caught up with this one.  See KeptLogsQuery.
// With `prepares` the brokers also join the records that are spread over several disks.
Task<std::vector<ReturnPlan>> survey_deletions(Links& calls, const std::vector<DeletionNote>& notes, bool prepares);

// Connects the parts of a broker that take part in deletions.
void connect_deletions(const Services& services, BrokerServices& broker);

}  // namespace muir::server
