#include "server/config/cruise_control_config.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/broker_config.h"
#include "server/config/keys/key_values.h"
#include "server/config/keys/metric_reporters.h"

namespace muir::server {
namespace {

using enum ConfigType;
using enum Importance;

constexpr std::string_view kCruiseClientPrefix = "cruise.control.metrics.reporter.";
constexpr Rule kCruiseTime = between(1, 1e12);  // 31 years, which a clock's nanoseconds can hold.

// Two keys change nothing: each report connects anew, and the CPU share always respects the container's limit.
constexpr ConfigKey kCruiseControlKeys[] = {
    {"cruise.control.metrics.reporter.compression.type", STRING, "gzip", one_of("none,gzip,snappy,lz4,zstd"), LOW},
    {"cruise.control.metrics.reporter.create.retries", INT, "2", any_value(), LOW},
    {"cruise.control.metrics.reporter.kubernetes.mode", BOOLEAN, "false", any_value(), LOW},
    {"cruise.control.metrics.reporter.metrics.reporting.interval.ms", LONG, "60000", kCruiseTime, HIGH},
    {"cruise.control.metrics.topic", STRING, "__CruiseControlMetrics", rule(Rule::Kind::non_empty_string), HIGH},
    {"cruise.control.metrics.topic.auto.create", BOOLEAN, "false", any_value(), LOW},
    {"cruise.control.metrics.topic.auto.create.retries", INT, "5", any_value(), LOW},
    {"cruise.control.metrics.topic.auto.create.timeout.ms", LONG, "10000", kCruiseTime, LOW},
    {"cruise.control.metrics.topic.min.insync.replicas", SHORT, "-1", any_value(), LOW},
    {"cruise.control.metrics.topic.num.partitions", INT, "-1", any_value(), LOW},
    {"cruise.control.metrics.topic.replication.factor", SHORT, "-1", any_value(), LOW},
    {"cruise.control.metrics.topic.retention.ms", LONG, "18000000", any_value(), LOW},
};

ConfigMap reporter_client_defaults(const BrokerConfig& broker) {
  ConfigMap defaults{{"client.id", "CruiseControlMetricsReporter"}};
  if (broker.broker_listeners.empty()) return defaults;
  const Endpoint& first = broker.broker_listeners.front();
  std::string host = first.host.empty() ? "localhost" : first.host;
  if (host.find(':') != std::string::npos) host = fmt::format("[{}]", host);
  defaults["bootstrap.servers"] = fmt::format("{}:{}", host, first.port);
  return defaults;
}

void read_topic_creation(const KeyValues& values, CruiseControlConfig& config) {
  if (!values.boolean("cruise.control.metrics.topic.auto.create")) return;
  const CruiseControlConfig::TopicCreation creation{
      values.int32("cruise.control.metrics.topic.num.partitions"),
      values.int16("cruise.control.metrics.topic.replication.factor"),
      values.int16("cruise.control.metrics.topic.min.insync.replicas"),
      values.int64("cruise.control.metrics.topic.retention.ms"),
      values.milliseconds("cruise.control.metrics.topic.auto.create.timeout.ms"),
      std::max(1, values.int32("cruise.control.metrics.topic.auto.create.retries"))};
  if (creation.partitions > 0 && creation.replication_factor >= std::max<int>(1, creation.min_insync_replicas)) {
    config.creation = creation;
    return;
  }
  config.warning =
      "cruise.control.metrics.topic.auto.create has no effect: set cruise.control.metrics.topic.num.partitions, and "
      "a .replication.factor that is not below .min.insync.replicas";
}

}  // namespace

bool CruiseControlConfig::reads(const ConfigMap& given, std::string_view key) {
  return (key.starts_with(kCruiseClientPrefix) || std::ranges::count(kCruiseControlKeys, key, &ConfigKey::name) > 0) &&
         has_cruise_control_reporter(given);
}

ConfigResult<std::optional<CruiseControlConfig>> CruiseControlConfig::read(const BrokerConfig& broker) {
  const ConfigMap& given = broker.given();
  if (!broker.is_broker || !has_cruise_control_reporter(given)) return std::optional<CruiseControlConfig>();
  const auto values = KeyValues::parse(kCruiseControlKeys, given);
  if (!values) return values.error();
  auto client =
      PluginClientConfig::read(given, kCruiseClientPrefix, kCruiseControlKeys, reporter_client_defaults(broker));
  if (!client) return client.error();
  CruiseControlConfig config;
  config.topic = values->text("cruise.control.metrics.topic");
  config.interval = values->milliseconds("cruise.control.metrics.reporter.metrics.reporting.interval.ms");
  config.compression = values->text("cruise.control.metrics.reporter.compression.type");
  config.client = std::move(*client);
  read_topic_creation(*values, config);
  return std::optional(std::move(config));
}

}  // namespace muir::server
