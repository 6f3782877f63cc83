#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/runtime/metrics/shard_metrics.h"

namespace muir::server {
struct MetricSources;
}

namespace muir::server::cruise_control {

// The counters of a broker at one time, summed over its data shards.
struct LoadSample {
  struct Replica {
    PartitionId partition;
    std::optional<std::uint64_t> size_bytes;  // Absent if its log is not open.
  };
  struct Topic {
    std::string name;
    TopicMetrics counts{};
    std::vector<Replica> replicas;
  };

  Instant time{};
  std::int64_t wall_ms = 0;
  std::chrono::nanoseconds process_cpu{};
  std::chrono::nanoseconds shard_cpu{};  // The average of the data shards.
  double cpu_limit = 1;                  // How many CPUs the process may use.
  ByEnum<Event, std::uint64_t> events{};
  std::int64_t unsent_responses = 0;
  std::uint64_t queued_microseconds = 0;   // The sum of the queue times of all requests.
  std::array<RequestMetrics, 3> requests;  // Produce, Fetch of consumers, Fetch of followers.
  Histogram flushes;
  TopicMetrics all_topics{};
  // The topics that have or had a replica here: the counters of a topic that returns do not begin at zero.
  std::map<Uuid, Topic> topics;
};

// Reads the counters.  Blocks; on any thread but those of the shards, which do their part in short pieces.
LoadSample sample_load(const MetricSources& sources, const LoadSample& before);

}  // namespace muir::server::cruise_control
