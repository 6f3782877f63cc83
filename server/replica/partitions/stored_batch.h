#pragma once

#include <memory>

#include "storage/log/log.h"

namespace muir::server {

// Returns the first local batch that reaches `offset`, as a client gets it.  It is empty if there is none.
// Further ones follow up to `bytes_max`.
Task<Result<OwnedBytes>> read_stored_batch(std::shared_ptr<storage::Log> log, Offset offset,
                                           std::uint64_t bytes_max = 1);

// Returns whether `sent` repeats the batch `original`, whose producer id, epoch and sequence numbers it has.  If not,
// two clusters have given the same id to different producers.
Task<bool> is_same_as_stored(std::shared_ptr<storage::Log> log, wire::BatchView sent, storage::AppendInfo original);

}  // namespace muir::server
