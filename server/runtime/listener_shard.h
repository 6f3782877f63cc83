#pragma once

#include <string_view>

#include "server/runtime/shard.h"

namespace muir::server {

// The name of the shard of a node that accepts connections, and serves those of the controller listeners.  It uses no
// disk and waits for no data shard, so votes and heartbeats arrive while a disk hangs.  Its id follows those of the
// data shards.
inline constexpr std::string_view kListenerShardName = "listeners";

inline bool is_listener_shard(const Shard& shard) { return shard.name() == kListenerShardName; }

}  // namespace muir::server
