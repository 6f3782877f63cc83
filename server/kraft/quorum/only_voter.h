#pragma once

#include "server/kraft/quorum/metadata_log.h"
#include "storage/raft/voter_set.h"

namespace muir::server {

// Prepares a metadata log that no process uses for the time after a majority of the voters was lost for good: whatever
// it holds counts as committed from then on.  Skips kEpochsSkippedByRecovery epochs.  If the log names its voters,
// `voter` becomes the only one; at kraft.version 0 the configuration keeps naming them.  Fails with what the disk says.
Task<Result<void>> make_only_voter(MetadataLog& log, storage::Voter voter, std::int64_t now_ms);

}  // namespace muir::server
