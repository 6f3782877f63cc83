#pragma once

#include <thread>

#include "server/admin/metrics/metric_sources.h"

namespace muir::server {

// Reads the counters of a broker's shards in each interval of the TrafficHistory, and adds their increase to it.
// Owner: the admin listener, on the main thread.
class TrafficRecorder {
 public:
  explicit TrafficRecorder(MetricSources sources) : sources_(std::move(sources)) {}

  // The shards must run and count from start() until stop() has returned.
  void start();
  void stop() { thread_ = {}; }

 private:
  void record(const std::stop_token& stop);

  const MetricSources sources_;
  std::jthread thread_;
};

}  // namespace muir::server
