#pragma once

#include <optional>
#include <vector>

#include "server/broker/links/copying/copied_partition.h"

// The requests that relate copies to the logs of a leader of the source.  Each names the leader's epoch, as the fetches
// do, so a result holds for as long as these succeed.
namespace muir::server {

class SourceCluster;

struct LogComparison {
  CopiedPartitionPtr copy;
  LinkResult<> result{};
  Offset source_start = kNoOffset;
  std::optional<Offset> common_end{};  // Nothing if a log has no epochs, or the source does not tell them.
  Epoch next_epoch = kNoEpoch;         // The source has yet to say where it ends.
};

// Finds where each log of the source begins, and where it parts from its copy (KIP-279).
Task<void> compare_logs(SourceCluster& source, NodeId leader, std::vector<LogComparison>& comparisons);

// Returns the epoch that `offset` has at the source, and its end.  Both are -1 if the source does not tell them.
Task<LinkResult<storage::EpochEnd>> find_source_epoch(SourceCluster& source, NodeId leader, const CopiedPartition& copy,
                                                      Offset offset);

// Reads a compacted partition at the source and here, and gives `copy` the deletions that it has missed.  The copy is
// in no stream meanwhile.
Task<LinkResult<>> compare_keys(CopyHost& host, SourceCluster& source, CopiedPartition& copy);

}  // namespace muir::server
