#include "server/broker/tiering/tiering_settings.h"

#include <algorithm>
#include <limits>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/topics/topic_config.h"
#include "server/transport/client_tls.h"
#include "server/transport/tokens/token_login.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

// Leaves `value` as it is if the key is not set.
ConfigResult<> read_topic_number(const BrokerConfig& config, std::string_view name, std::int64_t min, std::int64_t max,
                                 std::int64_t& value) {
  const std::string prefix = config.value("remote.log.metadata.manager.impl.prefix").value_or("");
  const std::string key = fmt::format("{}remote.log.metadata.topic.{}", prefix, name);
  const auto given = config.effective().find(key);
  if (given == config.effective().end()) return {};
  const auto number = parse_java_integer<std::int64_t>(trim(given->second));
  if (!number || *number < min || *number > max) {
    return invalid_config(fmt::format("Invalid value {} for configuration {}: it must be a number from {} to {}",
                                      given->second, key, min, max));
  }
  value = *number;
  return {};
}

// A cluster that keeps its offsets on fewer than three brokers could not create the topic with Kafka's default.
ConfigResult<> read_metadata_topic(const BrokerConfig& config, TieringSettings& settings) {
  constexpr std::int64_t kShortMax = std::numeric_limits<std::int16_t>::max();
  constexpr std::int64_t kLongMax = std::numeric_limits<std::int64_t>::max();
  settings.topic_replicas = std::min<std::int64_t>(settings.topic_replicas, config.offsets_topic_replication_factor);
  auto read = read_topic_number(config, "num.partitions", 1, kShortMax, settings.topic_partitions);
  if (read) read = read_topic_number(config, "replication.factor", 1, kShortMax, settings.topic_replicas);
  if (read) read = read_topic_number(config, "min.isr", 1, kShortMax, settings.topic_min_isr);
  if (read) read = read_topic_number(config, "retention.ms", -1, kLongMax, settings.topic_retention_ms);
  return read;
}

}  // namespace

ConfigResult<TieringSettings> TieringSettings::from(const BrokerConfig& config) {
  constexpr std::chrono::milliseconds kLongest = std::chrono::hours{24 * 365 * 10};  // A clock can add it.
  const auto number = [&](std::string_view key) {
    return parse_java_integer<std::int64_t>(config.value(key).value_or("")).value();
  };
  const auto count = [&](std::string_view key) { return static_cast<std::size_t>(number(key)); };
  const auto time = [&](std::string_view key) { return std::min(std::chrono::milliseconds(number(key)), kLongest); };
  TieringSettings settings;
  settings.self = config.node_id;
  settings.listener = config.inter_broker_listener_name;
  settings.metadata_listener = to_upper(config.value("remote.log.metadata.manager.listener.name").value_or(""));
  settings.local_folder = config.metadata_log_dir;
  settings.secrets_key_file = config.value("muir.tiered.secrets.key.file").value_or("");
  const TopicConfig defaults = TopicConfig::resolve({}, config);
  settings.default_retention_ms = defaults.retention_ms.count();
  settings.default_retention_bytes = defaults.retention_bytes;
  settings.compacts_by_default = defaults.cleanup_compact;
  settings.task_interval = time("remote.log.manager.task.interval.ms");
  settings.retry_backoff = time("remote.log.manager.task.retry.backoff.ms");
  settings.fetch_wait_max = time("remote.fetch.max.wait.ms");
  settings.list_offsets_timeout = time("remote.list.offsets.request.timeout.ms");
  settings.orphan_delay = time("muir.tiered.orphan.delay.ms");
  settings.roll_time = time("muir.tiered.roll.ms");
  settings.copy_bytes_per_second = number("remote.log.manager.copy.max.bytes.per.second");
  settings.fetch_bytes_per_second = number("remote.log.manager.fetch.max.bytes.per.second");
  settings.copier_threads = count("remote.log.manager.copier.thread.pool.size");
  settings.expiration_threads = count("remote.log.manager.expiration.thread.pool.size");
  settings.follower_threads = count("remote.log.manager.follower.thread.pool.size");
  settings.reader_threads = count("remote.log.reader.threads");
  settings.pending_reads_max = count("remote.log.reader.max.pending.tasks");
  settings.new_replicas_skip_uploaded = config.value("follower.fetch.last.tiered.offset.enable") == "true";
  if (auto read = read_metadata_topic(config, settings); !read) return read.error();
  return settings;
}

ConfigResult<std::shared_ptr<const NodeSecurity>> load_metadata_security(const BrokerConfig& config) {
  constexpr const char* kListener = "remote.log.metadata.manager.listener.name";
  if (!config.value(kListener)) return std::shared_ptr<const NodeSecurity>();
  const std::string name = to_upper(*config.value(kListener));
  const auto listener = std::ranges::find(config.listeners, name, &Endpoint::listener_name);
  if (listener == config.listeners.end()) return invalid_value(kListener, name, "The broker has no such listener");
  const std::string prefix = *config.value("remote.log.metadata.manager.impl.prefix") + "remote.log.metadata.";
  const auto keys_of = [&](const char* client) {
    ConfigMap keys;
    for (const std::string& start : {prefix + "common.client.", prefix + client})
      for (const auto& [key, value] : config.given())
        if (key.starts_with(start + "ssl.") || key.starts_with(start + "sasl.")) keys[key.substr(start.size())] = value;
    return keys;
  };
  const ConfigMap keys = keys_of("producer.");
  if (keys != keys_of("consumer."))
    return invalid_config(
        fmt::format("The producer and the consumer under {} must have the same TLS and SASL settings", prefix));
  if (keys.empty() && name == config.inter_broker_listener_name) return std::shared_ptr<const NodeSecurity>();
  NodeSecuritySettings security = read_client_tls(keys, speaks_tls(listener->security_protocol));
  if (speaks_sasl(listener->security_protocol)) {
    auto login = load_client_login(keys, {"KafkaClient"});
    if (!login)
      return invalid_config(
          fmt::format("The login under {}common.client. is invalid: {}", prefix, login.error().message));
    security.login = std::move(*login);
  }
  auto loaded = NodeSecurity::load(security);
  if (!loaded)
    return invalid_config(
        fmt::format("The keys under {}common.client.ssl. are invalid: {}", prefix, loaded.error().message));
  return std::move(*loaded);
}

}  // namespace muir::server
