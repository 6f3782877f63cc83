#include "server/config/machine/shard_placement.h"

#include <set>

#include <re2/re2.h>

namespace muir::server {

ConfigResult<std::vector<ShardPlacement>> parse_shard_placement(const std::vector<std::string>& entries,
                                                                std::optional<std::int32_t> shards) {
  std::vector<ShardPlacement> all;
  std::set<std::pair<Uuid, int>> placed;
  for (const std::string& entry : entries) {
    const auto wrong = [&entry](std::string_view why) { return invalid_value("muir.shards.placement", entry, why); };
    std::string topic;
    int partition = 0, shard = 0;
    if (!RE2::FullMatch(entry, R"(([^:]+):(\d+):(\d+))", &topic, &partition, &shard))
      return wrong("Each entry must be topic id:partition:shard");
    const auto id = Uuid::parse(topic);
    if (!id) return wrong("It must begin with the id of a topic, which `muir topic describe` shows");
    if (!shards) return wrong("It needs muir.shards");
    if (shard >= *shards) return wrong("Shards count from 0, so the last one is " + std::to_string(*shards - 1));
    if (!placed.emplace(*id, partition).second) return wrong("Another entry has the same partition");
    all.push_back({*id, PartitionId{partition}, static_cast<std::size_t>(shard)});
  }
  return all;
}

}  // namespace muir::server
