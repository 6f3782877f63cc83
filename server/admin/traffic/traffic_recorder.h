#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>

#include "server/admin/metrics/metric_sources.h"

namespace muir::server {

// Reads the counters of a broker's shards in each interval of the TrafficHistory, and adds their increase to it.
// Owner: the admin listener, on the main thread.
class TrafficRecorder {
 public:
  explicit TrafficRecorder(MetricSources sources) : sources_(std::move(sources)) {}
  ~TrafficRecorder() { stop(); }

  // The shards must run and count from start() until stop() has returned.
  void start();
  void stop();

 private:
  void record();
  // Blocks until the end of the current interval.  Returns false after stop().
  bool wait_for_interval();

  const MetricSources sources_;
  std::mutex mutex_;
  std::condition_variable stopped_;
  bool is_stopped_ = false;
  std::thread thread_;
};

}  // namespace muir::server
