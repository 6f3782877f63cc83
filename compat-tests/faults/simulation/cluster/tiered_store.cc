#include "compat-tests/faults/simulation/cluster/tiered_store.h"

#include <fmt/format.h>

namespace muir::simulation {

bool is_tiered(std::uint64_t seed) {
  const std::uint64_t millions = seed / 1'000'000;
  return millions == 1 || (millions > 2 && Random(seed).branch("tiered").percent(25));
}

Settings draw_tiered_node_settings(Random random) {
  return {{"muir.tiered.url", fmt::format("file:///{}", kStoreDisk)},
          {"muir.tiered.orphan.delay.ms", "20000"},
          {"rsm.config.chunk.size", random.one_of({"1000", "65536"})},
          {"rsm.config.compression.enabled", random.one_of({"false", "false", "true"})},
          {"rlmm.config.remote.log.metadata.topic.num.partitions", random.one_of({"1", "2", "3"})},
          {"remote.log.manager.task.interval.ms", random.one_of({"300", "1000"})},
          {"remote.log.manager.copier.thread.pool.size", random.one_of({"1", "3"})},
          {"remote.log.reader.threads", random.one_of({"1", "3"})},
          {"follower.fetch.last.tiered.offset.enable", random.one_of({"false", "true"})},
          {"log.initial.task.delay.ms", "500"},
          {"log.retention.check.interval.ms", random.one_of({"500", "2000"})},
          {"unclean.leader.election.interval.ms", "1000"}};
}

Settings draw_tiered_topic_settings(Random random) {
  return {{"remote.storage.enable", "true"},
          {"segment.ms", random.one_of({"1000", "3000"})},
          {"segment.jitter.ms", random.one_of({"0", "500"})},  // Replicas roll at different offsets.
          {random.one_of({"local.retention.ms", "local.retention.bytes"}), random.one_of({"1", "2000"})}};
}

}  // namespace muir::simulation
