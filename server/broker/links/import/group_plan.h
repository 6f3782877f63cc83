#pragma once

#include <map>
#include <vector>

#include "server/broker/links/import/transaction_plan.h"
#include "server/coordinator/share_state/share_state_record.h"

namespace muir::server {

// A group with everything that belongs to it, in the names and topic ids of this cluster.
struct PlannedGroup {
  ImportEntry entry;
  std::map<SharePartitionKey, StoredShareState> shares;
  bool is_share_group = false;  // plan_group() sets these two.
  std::vector<CutOffset> cuts;
  bool shares_other_topic = false;  // It has share state in a topic that another link has moved here.
};

// Turns a group of the source into the one to import.  Pure.
//
// It leaves out offsets and share states of partitions that are no copies.  Pending offsets follow their transaction.
// After a failover, offsets and share states end where the copies do, and the group has no members: they join again,
// whatever epoch they have reached, and continue at the committed offsets.
PlannedGroup plan_group(PlannedGroup source, const CopyIndex& copies, const TransactionPlan& transactions);

}  // namespace muir::server
