#pragma once

#include "server/kraft/quorum/log/metadata_log.h"
#include "storage/raft/voter_set.h"

namespace muir::server {

// Prepares a metadata log that no process uses for the time after a majority of the voters was lost for good: whatever
// it holds counts as committed from then on.  Skips kEpochsSkippedByRecovery epochs.  If the log names its voters,
// `voter` becomes the only one; at kraft.version 0 the configuration keeps naming them.  Fails with what the disk says.
Task<Result<void>> make_only_voter(MetadataLog& log, storage::Voter voter, std::int64_t now_ms);

// Appends records that skip the producer ids which lost records may have assigned: a second producer with one of them
// would have its batches taken for duplicates.  They also remove the addresses of the brokers until these register
// again, because the log may be a copy of a cluster that still runs there.  Called after make_only_voter().
Task<Result<void>> append_recovery_records(MetadataLog& log, std::int64_t now_ms);

}  // namespace muir::server
