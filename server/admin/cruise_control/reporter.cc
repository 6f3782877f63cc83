#include "server/admin/cruise_control/reporter.h"

#include "server/admin/cruise_control/metrics_topic.h"
#include "server/runtime/log.h"
#include "server/runtime/troubles.h"

namespace muir::server::cruise_control {

void report_load(const CruiseControlConfig& config, PluginClient& client, const MetricSources& sources) {
  const Services& services = sources.services;
  LoadSample before = sample_load(sources, {});
  log_info("Started to report metrics to Cruise Control", field("topic", config.topic),
           field("interval_ms", config.interval.count()));
  MetricsTopic topic(config, client);
  topic.prepare();
  while (client.pause(before.time + config.interval - services.clock.now())) {
    topic.prepare();
    LoadSample now = sample_load(sources, before);
    const auto written = topic.write(metrics_between(before, now), services.config.node_id, now.wall_ms);
    troubles().set(Job::cruise_control, config.topic, written ? "" : written.error().message);
    if (!written && !client.is_stopping()) {
      log_warn("Failed to report metrics to Cruise Control", field("topic", config.topic),
               field("reason", written.error().message));
    }
    before = std::move(now);
  }
}

}  // namespace muir::server::cruise_control
