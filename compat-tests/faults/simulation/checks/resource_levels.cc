#include "compat-tests/faults/simulation/checks/resource_levels.h"

#include <fmt/format.h>

#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/socket.h"

namespace muir::simulation {
namespace {

constexpr Duration kIdleTime = 11min;  // Longer than connections.max.idle.ms.
constexpr Duration kSettlingTime = 40s;

void compare_level(std::string_view resource, std::int64_t used, std::int64_t fresh, std::int64_t allowance) {
  const std::string levels = fmt::format("{}: {}, and {} after a restart", resource, used, fresh);
  if (used > fresh + allowance) violation("resource is not returned", levels);
  note_in_timeline(levels);
}

}  // namespace

ResourceLevels ResourceLevels::of(Cluster& cluster) {
  ResourceLevels levels;
  for (Node& node : cluster.nodes) {
    levels.heap_bytes += node.process().heap_bytes;
    levels.sockets += node.process().descriptors.count_of<Socket>();
    for (const auto& [id, shard] : node.incarnation().shards) {
      levels.tasks += static_cast<std::int64_t>(shard.tasks);
      levels.timers += static_cast<std::int64_t>(shard.timers);
    }
  }
  return levels;
}

void check_resource_levels(Cluster& cluster) {
  sleep_for(kIdleTime);
  const ResourceLevels used = ResourceLevels::of(cluster);
  ++cluster.partial_failures;
  for (Node& node : cluster.nodes) {
    node.is_recovered = false;
    node.stop(kNever);
    cluster.wait_until_whole();
  }
  sleep_for(kSettlingTime);
  const ResourceLevels fresh = ResourceLevels::of(cluster);
  // Other leaders need other connections, and each shard keeps some buffers and coroutine frames.
  compare_level("tasks", used.tasks, fresh.tasks, fresh.tasks / 2);
  compare_level("timers", used.timers, fresh.timers, fresh.timers / 2);
  compare_level("sockets", used.sockets, fresh.sockets, fresh.sockets / 2);
  compare_level("heap bytes", used.heap_bytes, fresh.heap_bytes, cluster.layout.nodes * (std::int64_t{2} << 20));
}

}  // namespace muir::simulation
