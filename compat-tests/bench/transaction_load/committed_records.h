#pragma once

#include <cstdint>
#include <span>

#include "server/cli/bench/target_topic.h"
#include "server/client/connection/broker_client.h"

namespace muir::compat {

// Reads all partitions from offset 0 with read_committed, and returns the number of records.  `commits` has the number
// of transactions that each TransactionLane has committed.  Fails unless each partition has exactly one record of each
// of them, in order, and a commit marker after each record.
server::ClientResult<std::int64_t> verify_committed_records(server::BrokerClient& client,
                                                            const server::TargetTopic& topic,
                                                            std::span<const std::int32_t> commits);

}  // namespace muir::compat
