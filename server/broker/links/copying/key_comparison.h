#pragma once

#include "server/broker/links/copying/copied_partition.h"
#include "server/broker/links/source/source_cluster.h"

namespace muir::server {

// Reads a compacted partition at the source and here, and gives `copy` the deletions that it has missed.  The copy is
// in no stream meanwhile.
Task<LinkResult<>> compare_keys(CopyHost& host, SourceCluster& source, CopiedPartition& copy);

}  // namespace muir::server
