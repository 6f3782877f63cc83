#include "server/config/keys/metric_reporters.h"

#include <algorithm>

#include <re2/re2.h>

#include "server/config/files/config_text.h"

namespace muir::server {

ConfigResult<std::vector<std::shared_ptr<const re2::RE2>>> parse_allow_list(std::string_view text) {
  std::vector<std::shared_ptr<const re2::RE2>> patterns;
  for (const std::string& entry : split_list(trim(text))) {
    const auto& pattern = patterns.emplace_back(std::make_shared<const re2::RE2>(entry, re2::RE2::Quiet));
    if (!pattern->ok())
      return invalid_value(kReporterAllowListKey, entry, "Not a regular expression of RE2: " + pattern->error());
  }
  return patterns;
}

std::vector<std::string> ignored_reporters(std::string_view key, std::string_view classes) {
  std::vector<std::string> ignored = split_list(trim(classes));
  std::erase_if(ignored, [key](const std::string& name) {
    return name == "org.apache.kafka.common.metrics.JmxReporter" || name.starts_with("io.strimzi.kafka.metrics.") ||
           (name == kCruiseControlReporter && key == "metric.reporters");
  });
  return ignored;
}

bool has_cruise_control_reporter(const ConfigMap& keys) {
  const auto classes = keys.find("metric.reporters");
  return classes != keys.end() && std::ranges::count(split_list(trim(classes->second)), kCruiseControlReporter) > 0;
}

}  // namespace muir::server
