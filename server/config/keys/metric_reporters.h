#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/files/config_error.h"

namespace re2 {
class RE2;
}

namespace muir::server {

inline constexpr std::string_view kCruiseControlReporter =
    "com.linkedin.kafka.cruisecontrol.metricsreporter.CruiseControlMetricsReporter";

// The only key of a plug-in that has an effect as a dynamic setting.
inline constexpr std::string_view kReporterAllowListKey = "prometheus.metrics.reporter.allowlist";

// Returns the regular expressions in a value of that key.
ConfigResult<std::vector<std::shared_ptr<const re2::RE2>>> parse_allow_list(std::string_view text);

// Returns whether the value of `key` is a list of metric reporters.
inline bool lists_reporters(std::string_view key) {
  return key == "metric.reporters" || key == "kafka.metrics.reporters";
}

// Returns the classes in such a list that no built-in feature replaces, without Kafka's default.
std::vector<std::string> ignored_reporters(std::string_view key, std::string_view classes);

bool has_cruise_control_reporter(const ConfigMap& keys);

}  // namespace muir::server
