#pragma once

#include "server/kraft/quorum/metadata_log.h"
#include "storage/raft/voter_set.h"

namespace muir::server {

// Prepares a metadata log that no process uses for the time after a majority of the voters was lost for good: whatever
// it holds counts as committed from then on.  Skips kEpochsSkippedByRecovery epochs.  If the log names its voters,
// `voter` becomes the only one; at kraft.version 0 the configuration keeps naming them.  Fails with what the disk says.
Task<Result<void>> make_only_voter(MetadataLog& log, storage::Voter voter, std::int64_t now_ms);

// Appends a record that skips the producer ids which lost records may have assigned.  A second producer with one of
// them would have its batches taken for duplicates.  Called after make_only_voter().
Task<Result<void>> skip_producer_ids(MetadataLog& log, std::int64_t now_ms);

}  // namespace muir::server
