#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "server/config/broker_config.h"
#include "server/runtime/shard.h"

namespace muir::server {

inline constexpr std::size_t kPoolThreads = 4;
inline constexpr std::size_t kLoginThreads = 2;

// Returns the data shards of a broker or proxy, as many as muir.shards says.  They are not started.
std::vector<std::unique_ptr<Shard>> make_shards(const BrokerConfig& config);

std::vector<Shard*> pointers(const std::vector<std::unique_ptr<Shard>>& shards);

}  // namespace muir::server
