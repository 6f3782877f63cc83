#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config/files/config_error.h"
#include "wire/base/ids.h"
#include "wire/base/uuid.h"

namespace muir::server {

// One entry of muir.shards.placement.
struct ShardPlacement {
  Uuid topic_id;
  PartitionId partition;
  std::size_t shard = 0;
};

// `shards` is muir.shards.  Entries require it, because its default changes with the machine.
ConfigResult<std::vector<ShardPlacement>> parse_shard_placement(const std::vector<std::string>& entries,
                                                                std::optional<std::int32_t> shards);

}  // namespace muir::server
