#pragma once

#include "server/cli/tiered/restore_plan.h"

namespace muir::server {

// Gives the partition the newest complete chain of pieces that the key opens, and notes what is lost.
void choose_chain(const storage::RemotePartition& name, RestoredPartition& partition, RestorePlan& plan);

// Downloads the pieces, and visits each batch once, in order.  Blocks.
using BatchVisitor = std::function<Result<>(ByteView batch, Offset end)>;
storage::StoreResult<> visit_chain(const TieredStore& store, const ClusterBackup& backup, const PieceChain& chain,
                                   const BatchVisitor& visit);

}  // namespace muir::server
