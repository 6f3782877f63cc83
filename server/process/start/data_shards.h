#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "server/config/broker_config.h"
#include "server/runtime/shard.h"

namespace muir::server {

// Returns the number of threads of the pool for work that would block a shard, such as loading and cleaning logs.
std::size_t blocking_pool_threads(const BrokerConfig& config);

// Returns the number of threads for logins that wait for files or for a password verifier.
std::size_t login_pool_threads();

// Returns the data shards of a broker or proxy, as many as muir.shards says.  They are not started.
std::vector<std::unique_ptr<Shard>> make_shards(const BrokerConfig& config, const Clock& clock);

std::vector<Shard*> pointers(const std::vector<std::unique_ptr<Shard>>& shards);

}  // namespace muir::server
