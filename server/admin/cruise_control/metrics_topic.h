#pragma once

#include <cstdint>
#include <vector>

#include "server/admin/cruise_control/raw_metrics.h"
#include "server/client/connection/client_error.h"
#include "server/client/plugins/plugin_client.h"
#include "server/config/cruise_control_config.h"

namespace muir::server::cruise_control {

// The topic that Cruise Control reads.  Calls block, on the thread of the client.
class MetricsTopic {
 public:
  // Both arguments outlive this.
  MetricsTopic(const CruiseControlConfig& config, PluginClient& client)
      : config_(config), client_(client), attempts_left_(config.creation ? config.creation->attempts : 0) {}

  // Makes one attempt to create the topic, or to update it if it exists.  Does nothing unless the settings ask for it,
  // after a success, and after the last attempt.
  void prepare();

  // Writes one report.  After a failure a part of it may be in the topic.
  ClientResult<> write(const std::vector<RawMetric>& metrics, NodeId broker, std::int64_t wall_ms) const;

 private:
  const CruiseControlConfig& config_;
  PluginClient& client_;
  std::int32_t attempts_left_;
};

}  // namespace muir::server::cruise_control
