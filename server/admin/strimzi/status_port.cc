#include "server/admin/strimzi/status_port.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

#include "server/admin/strimzi/agent_tls.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

constexpr const char* kAgentKey = "muir.strimzi.agent.config";
constexpr const char* kMetricsKey = "muir.metrics.listener";
constexpr const char* kReporterListenerKey = "prometheus.metrics.reporter.listener";
constexpr const char* kReporterEnableKey = "prometheus.metrics.reporter.listener.enable";
constexpr std::uint16_t kOperatorPort = 8443;
constexpr std::uint16_t kProbePort = 8080;

ConfigResult<StatusPort> metrics_port_at(const std::string& url, const std::string& key) {
  StatusPort port{StatusPort::Content::metrics, key};
  if (!re2::RE2::FullMatch(url, R"(http://\[?([-\w.:%]*)\]?:(\d+))", &port.host, &port.port))
    return invalid_value(key, url, "Expected http://[HOST]:PORT, for example http://:9404");
  return port;
}

bool is_strimzi_reporter(const std::string& class_name) {
  return class_name == "io.strimzi.kafka.metrics.prometheus.ServerKafkaMetricsReporter" ||
         class_name == "io.strimzi.kafka.metrics.KafkaPrometheusMetricsReporter";
}

}  // namespace

ConfigResult<std::vector<StatusPort>> read_status_ports(const ConfigMap& settings) {
  std::vector<StatusPort> ports;
  if (const std::string url = setting_or(settings, kMetricsKey, ""); !url.empty()) {
    auto port = metrics_port_at(url, kMetricsKey);
    if (!port) return port.error();
    ports.push_back(std::move(*port));
  }
  if (const std::string file = setting_or(settings, kAgentKey, ""); !file.empty()) {
    auto tls = read_agent_tls(file);
    if (!tls) return invalid_value(kAgentKey, file, tls.error().message);
    ports.push_back({StatusPort::Content::state, kAgentKey, "", kOperatorPort, std::move(*tls)});
    ports.push_back({StatusPort::Content::state, kAgentKey, "127.0.0.1", kProbePort});
  }
  return ports;
}

ConfigResult<std::optional<StatusPort>> read_reporter_port(const ConfigMap& settings) {
  const std::vector<std::string> classes = split_list(setting_or(settings, "metric.reporters", ""));
  const std::string enable = to_lower(setting_or(settings, kReporterEnableKey, "true"));
  if (enable == "false" || std::ranges::none_of(classes, is_strimzi_reporter)) return std::optional<StatusPort>();
  if (enable != "true") return invalid_value(kReporterEnableKey, enable, "Expected value to be either true or false");
  for (const auto& [key, value] : settings) {
    if (key.starts_with(kReporterListenerKey) && key != kReporterListenerKey && key != kReporterEnableKey)
      return invalid_config(fmt::format("{} is not supported by this version, and it may protect the metrics", key));
  }
  auto port = metrics_port_at(setting_or(settings, kReporterListenerKey, "http://:8080"), kReporterListenerKey);
  if (!port) return port.error();
  auto format = ReporterFormat::from(settings);
  if (!format) return format.error();
  port->format = std::move(*format);
  return std::optional(std::move(*port));
}

}  // namespace muir::server
