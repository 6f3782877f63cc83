#include "server/config/broker_config.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/authorizer_config.h"
#include "server/config/broker_checks.h"
#include "server/config/broker_fields.h"
#include "server/config/cruise_control_config.h"
#include "server/config/dynamic_config.h"
#include "server/config/files/config_text.h"
#include "server/config/ineffective_keys.h"
#include "server/config/keys/group_bounds.h"
#include "server/config/keys/key_suggestion.h"
#include "server/config/keys/key_table.h"
#include "server/config/keys/key_values.h"
#include "server/config/keys/metric_reporters.h"
#include "server/config/keys/old_settings.h"
#include "server/config/keys/tiered_url.h"
#include "server/config/listener_config.h"
#include "server/config/listeners/proxy_protocol_config.h"
#include "server/config/listeners/sasl_listener.h"
#include "server/config/protection.h"
#include "server/config/static_quota_config.h"
#include "server/config/topic_policy.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

// broker.id is the older name of node.id; each stands in for the other.
void populate_synonyms(ConfigMap& given) {
  const auto node = given.find("node.id"), broker = given.find("broker.id");
  if (node == given.end() && broker != given.end()) given["node.id"] = std::string(broker->second);
  if (broker == given.end() && node != given.end()) given["broker.id"] = std::string(node->second);
}

// The first release read max.decompressed.message.bytes as the limit of a whole batch, a LONG.  Its files keep their
// meaning where the value is above Kafka's maximum.
void adopt_released_batch_limit(ConfigMap& given, std::vector<std::string>& warnings) {
  constexpr std::int64_t kRecordBytesMax = 2'147'483'639;
  const auto at = given.find("max.decompressed.message.bytes");
  if (at == given.end()) return;
  const std::string_view text = trim(at->second);
  const std::int64_t bytes = parse_number<std::int64_t>(text).value_or(0);
  if (bytes <= kRecordBytesMax) return;
  given.emplace("muir.decompressed.batch.max.bytes", std::string(text));
  at->second = std::to_string(kRecordBytesMax);
  warnings.push_back(
      fmt::format("max.decompressed.message.bytes={} is above its maximum of {} and was read as "
                  "muir.decompressed.batch.max.bytes; use that key to limit a whole batch",
                  bytes, kRecordBytesMax));
}

// Keys that begin with `muir.` are ours.  Of the others the operator may have some that another version knows.
// The keys of a tenant have its name in them, and server/tenancy/tenant checks them.
ConfigResult<> check_own_names(const ConfigMap& given) {
  if (const auto rules = TopicPolicy::parse(given, TopicPolicy::kOfCluster); !rules) return rules.error();
  for (const auto& [name, value] : given)
    if (name.starts_with("muir.") && !name.starts_with("muir.tenant.") && !name.starts_with(TopicPolicy::kOfCluster) &&
        find_broker_key(name) == nullptr)
      return invalid_config(
          fmt::format("Unknown configuration {}{}: Muir has no such key", name, suggest_broker_key(name)));
  return {};
}

// An overriding key displaces the others of its meaning too: log.retention.ms from the cluster ends log.retention.hours
// of the file.
void override_with(ConfigMap& effective, const ConfigMap& layer) {
  for (const auto& [name, value] : layer) {
    for (const std::string_view synonym : broker_synonyms(name))
      if (const auto at = effective.find(synonym); at != effective.end()) effective.erase(at);
    effective[name] = value;
  }
}

ConfigResult<KeyValues> parse_all(const ConfigMap& effective) {
  std::vector<ConfigKey> keys(broker_keys().begin(), broker_keys().end());
  keys.insert(keys.end(), muir_keys().begin(), muir_keys().end());
  return KeyValues::parse(keys, effective);
}

// Fills every field from `effective`; `given` decides only what was set explicitly in the file.
ConfigResult<> read_everything(const ConfigMap& effective, BrokerConfig& config, std::vector<std::string>& warnings) {
  const auto values = parse_all(effective);
  if (!values) return values.error();
  const auto fields = read_fields(*values, config);
  if (!fields) return fields.error();
  const auto listeners = read_listeners(*values, effective.contains("listener.security.protocol.map"),
                                        effective.contains("security.inter.broker.protocol"), config);
  if (!listeners) return listeners.error();
  const auto authorizer = read_authorizer(effective, config);
  if (!authorizer) return authorizer.error();
  const auto overrides = read_listener_overrides(effective, config);
  if (!overrides) return overrides.error();
  auto placement = parse_shard_placement(values->list("muir.shards.placement"), config.muir_shards);
  if (!placement) return placement.error();
  config.muir_shards_placement = std::move(*placement);
  const auto proxy_protocol = ProxyProtocolConfig::read(effective, config.listeners);
  if (!proxy_protocol) return proxy_protocol.error();
  const auto sasl = read_sasl_listeners(*values, effective, config, warnings);
  if (!sasl) return sasl.error();
  return check_combinations(*values, config, warnings);
}

// The quota callback and the metric reporters are read once, from the file.
ConfigResult<> check_callback_and_reporters(const BrokerConfig& config, std::vector<std::string>& warnings) {
  if (const auto quota = StaticQuotaConfig::read(config.given()); !quota) return quota.error();
  const auto reporter = CruiseControlConfig::read(config);
  if (!reporter) warnings.push_back(CruiseControlConfig::disabled_by(reporter.error()));
  if (reporter && *reporter && !(*reporter)->warning.empty()) warnings.push_back((*reporter)->warning);
  for (const auto& [name, classes] : config.given()) {
    if (!lists_reporters(name)) continue;
    for (const std::string& ignored : ignored_reporters(name, classes)) {
      warnings.push_back(fmt::format(
          "Ignored {} in {}: Java classes are not loaded. Read the metrics from muir.admin.listener", ignored, name));
    }
  }
  return {};
}

}  // namespace

ConfigMap BrokerConfig::embedded_default() {
  return {
      {"process.roles", "broker,controller"},
      {"node.id", "1"},
      {"listeners", "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093"},
      {"controller.listener.names", "CONTROLLER"},
      {"controller.quorum.bootstrap.servers", "127.0.0.1:9093"},
      {"log.dirs", "./data"},
      {"offsets.topic.replication.factor", "1"},
      {"transaction.state.log.replication.factor", "1"},
      {"transaction.state.log.min.isr", "1"},
      {"share.coordinator.state.topic.replication.factor", "1"},
      {"share.coordinator.state.topic.min.isr", "1"},
  };
}

ConfigResult<BrokerConfig> BrokerConfig::load(ConfigMap given) {
  populate_synonyms(given);
  if (const auto expanded = expand_tiered_url(given); !expanded) return expanded.error();
  BrokerConfig config;
  adopt_released_batch_limit(given, config.warnings_);
  adapt_old_settings(given, config.warnings_);
  const auto names = check_own_names(given);
  if (!names) return names.error();
  const auto protection = check_protection(given);
  if (!protection) return protection.error();
  const auto everything = read_everything(given, config, config.warnings_);
  if (!everything) return everything.error();
  config.effective_ = given;
  config.given_ = std::move(given);
  if (auto plugins = check_callback_and_reporters(config, config.warnings_); !plugins) return plugins.error();
  if (auto ineffective = name_ineffective_keys(config)) config.warnings_.push_back(std::move(*ineffective));
  return config;
}

ConfigResult<BrokerConfig> BrokerConfig::with_dynamic(ConfigMap cluster_defaults, ConfigMap this_broker) const {
  std::vector<std::string> warnings;
  ConfigMap cluster = keep_what_is_allowed(std::move(cluster_defaults), false, warnings);
  ConfigMap broker = keep_what_is_allowed(std::move(this_broker), true, warnings);
  auto config = layered(cluster, broker, Clamping::on);
  // Listeners may contradict a file that was edited later.  That must not disable other settings, such as retention.
  if (!config && broker.erase("listeners") + broker.erase("listener.security.protocol.map") > 0) {
    warnings.push_back("The dynamic listeners have no effect: " + config.error().message);
    config = layered(std::move(cluster), std::move(broker), Clamping::on);
  }
  if (config) config->warnings_ = std::move(warnings);
  return config;
}

ConfigResult<BrokerConfig> BrokerConfig::would_be(ConfigMap cluster_defaults, ConfigMap this_broker) const {
  return layered(std::move(cluster_defaults), std::move(this_broker), Clamping::off);
}

ConfigResult<BrokerConfig> BrokerConfig::layered(ConfigMap cluster, ConfigMap broker, Clamping clamping) const {
  BrokerConfig config;
  config.given_ = given_;
  config.effective_ = given_;
  override_with(config.effective_, cluster);
  override_with(config.effective_, broker);
  if (clamping == Clamping::on) clamp_assignment_intervals(config.effective_);
  config.cluster_defaults_ = std::move(cluster);
  config.this_broker_ = std::move(broker);
  std::vector<std::string> repeated;  // What load() has warned of already.
  const auto everything = read_everything(config.effective_, config, repeated);
  if (!everything) return everything.error();
  return config;
}

std::optional<std::string> BrokerConfig::value(std::string_view name) const {
  const ConfigKey* key = find_broker_key(name);
  if (key == nullptr) return std::nullopt;
  const auto at = effective_.find(name);
  const auto parsed = at == effective_.end() ? default_value(*key) : parse_value(*key, at->second);
  if (!parsed) return std::nullopt;
  return to_text(*parsed);
}

std::int64_t BrokerConfig::number(std::string_view key) const { return std::stoll(value(key).value()); }

bool has_schema_registry(const BrokerConfig& config) {
  return equals_ignoring_case(config.value("muir.schema.registry.enable").value_or(""), "true");
}

}  // namespace muir::server
