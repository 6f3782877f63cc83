#pragma once

#include <memory>
#include <optional>
#include <string>

#include "server/admin/metrics/metric_sources.h"
#include "server/config/cruise_control_config.h"
#include "server/config/static_quota_config.h"

namespace muir::server {

class MetricsCollector;
class PluginClient;

// Runs the built-in plug-ins that are clients of the cluster: the disk guard of Strimzi's quota callback, and Cruise
// Control's reporter.  Each has a thread if the file of a broker asks for it.
// Owner: the Node.  It outlives the threads of the shards.
class PluginThreads {
 public:
  // Reads the stores and logins of the clients.  Connects to nothing, so it also serves as a check of the settings.
  static ConfigResult<std::unique_ptr<PluginThreads>> open(const BrokerConfig& config);
  ~PluginThreads();

  // Returns why the client of the reporter cannot be used, or an empty text.
  const std::string& warning() const { return warning_; }

  // Called before the shards run.  `has_collector`: the admin listener makes the shards count.
  void prepare(const MetricSources& sources, bool has_collector);

  // Called as soon as the shards run.
  void begin_to_measure();

  // Called when the broker serves clients.
  ConfigResult<> start();

  // Ends the threads without waiting for a broker.  Called while the shards run.
  void stop();

 private:
  PluginThreads();

  void set_produce_factor(double factor) const;

  std::optional<MetricSources> sources_;
  std::unique_ptr<MetricsCollector> collector_;  // Null unless only the reporter needs the shards to count.
  std::string warning_;
  DiskGuardConfig guard_config_;
  CruiseControlConfig reporter_config_;
  std::unique_ptr<PluginClient> guard_;  // Both may be null.
  std::unique_ptr<PluginClient> reporter_;
};

}  // namespace muir::server
