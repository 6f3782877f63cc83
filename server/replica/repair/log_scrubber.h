#pragma once

#include <chrono>
#include <cstdint>

#include "server/config/broker_config.h"
#include "server/replica/directories/periodic.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "wire/base/task_group.h"

namespace muir::server {

// Reads the old segments of all logs at a limited rate, so that damage is repaired while other replicas are intact.
// Settings: muir.log.scrub.*.  Owner: the BrokerServer; used on the first shard.
class LogScrubber {
 public:
  // `replicas` outlives this object.
  LogScrubber(const BrokerConfig& config, HostedReplicas& replicas);

  void start();
  Task<void> stop();

 private:
  Task<void> scrub_all();
  Task<void> scrub(PartitionKey key);

  const std::int64_t bytes_per_second_;
  const std::chrono::milliseconds interval_;
  HostedReplicas& replicas_;
  Periodic pauses_;
  TaskGroup tasks_;
  std::uint64_t bytes_ = 0;  // Both are of the present round.
  std::uint64_t damaged_segments_ = 0;
  bool is_stopping_ = false;
};

}  // namespace muir::server
