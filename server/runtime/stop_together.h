#pragma once

#include <span>

#include "server/runtime/shard.h"

namespace muir::server {

// Stops running shards and joins their threads.  Each loop runs until none of the shards has a task, because a task
// that calls a shard whose loop has ended would never end.  Called on a thread that is no shard.
void stop_together(std::span<Shard* const> shards);

}  // namespace muir::server
