#include "server/process/start/data_shards.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/machine/processors.h"

namespace muir::server {
namespace {

constexpr std::size_t kBlockingThreadsMin = 4;
constexpr std::size_t kBlockingThreadsMax = 32;
constexpr std::size_t kBlockingThreadsPerDir = 2;
constexpr std::size_t kLoginThreadsMin = 2;
constexpr std::size_t kLoginThreadsMax = 8;
constexpr std::size_t kProcessorsPerLoginThread = 8;

}  // namespace

std::size_t blocking_pool_threads(const BrokerConfig& config) {
  const auto wanted = std::max<std::size_t>(working_processors() / 2, kBlockingThreadsPerDir * config.log_dirs.size());
  return std::clamp(wanted, kBlockingThreadsMin, kBlockingThreadsMax);
}

std::size_t login_pool_threads() {
  return std::clamp<std::size_t>(working_processors() / kProcessorsPerLoginThread, kLoginThreadsMin, kLoginThreadsMax);
}

std::vector<std::unique_ptr<Shard>> make_shards(const BrokerConfig& config, const Clock& clock) {
  std::vector<std::unique_ptr<Shard>> shards;
  const std::size_t count =
      config.muir_shards ? static_cast<std::size_t>(*config.muir_shards) : std::max(1U, working_processors() - 1);
  shards.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    shards.push_back(
        std::make_unique<Shard>(ShardId{static_cast<std::uint32_t>(i)}, fmt::format("shard-{}", i), clock));
    if (count > 1 && config.muir_shards_share_threads) shards.back()->share_threads();
  }
  return shards;
}

std::vector<Shard*> pointers(const std::vector<std::unique_ptr<Shard>>& shards) {
  std::vector<Shard*> pointers;
  pointers.reserve(shards.size());
  for (const auto& shard : shards) pointers.push_back(shard.get());
  return pointers;
}

}  // namespace muir::server
