#pragma once

#include "server/admin/metrics/metric_sources.h"
#include "server/client/plugins/plugin_client.h"
#include "server/config/cruise_control_config.h"

namespace muir::server::cruise_control {

// Writes the load of this broker to Cruise Control's topic at an interval.  A report that fails is dropped.  Runs on
// the thread of `client`, until that is stopped.  A MetricsCollector is attached to the shards.
void report_load(const CruiseControlConfig& config, PluginClient& client, const MetricSources& sources);

}  // namespace muir::server::cruise_control
