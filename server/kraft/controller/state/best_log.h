#pragma once

#include <chrono>

#include "server/kraft/controller/state/decide_context.h"
#include "server/kraft/controller/state/record_batch.h"
#include "server/metadata/image/partition_key.h"

namespace muir::server {

// How long an election waits for the report of a broker that has a session: while it loads its logs, and afterwards.
inline constexpr std::chrono::minutes kLoadingBrokerWaitMax{5};
inline constexpr std::chrono::seconds kLogReportWaitMax{5};

// Chooses the leader of a partition whose last leader runs again, but is not known to have all committed records.
// Returns that one or a replica with a better log, or kNoNode while a report is missing that is worth waiting for
// (docs/operate/elections.md).  Pure.
NodeId choose_best_log(const DecideContext& context, const PartitionKey& key, NodeId last_leader);

// Removes the leaders to which `sender` objects, so that choose_best_log() decides.  Pure.
void remove_contested_leaders(const DecideContext& context, NodeId sender, ByteView objections, RecordBatch& records);

}  // namespace muir::server
