#include "server/config/ineffective_keys.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "server/config/authorizer_config.h"
#include "server/config/cruise_control_config.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/key_suggestion.h"
#include "server/config/keys/key_table.h"
#include "server/config/keys/metric_reporters.h"
#include "server/config/keys/streams_plugins.h"
#include "server/config/keys/tiered_keys.h"
#include "server/config/listeners/listener_keys.h"
#include "server/config/static_quota_config.h"
#include "server/config/topic_policy.h"

namespace muir::server {
namespace {

constexpr std::string_view kListenerPrefix = "listener.name.";
constexpr std::string_view kAdminListenerPrefix = "listener.name.muir_admin.";

// The row of a key behind a listener's and perhaps a mechanism's prefix: `internal.scram-sha-512.sasl.jaas.config`.
const ConfigKey* row_behind_prefix(std::string_view suffix) {
  const ConfigKey* key = find_broker_key(suffix);
  const auto dot = suffix.find('.');
  return key != nullptr || dot == std::string_view::npos ? key : find_broker_key(suffix.substr(dot + 1));
}

// Of the keys that are no TLS or SASL settings, those that a single listener can have.
bool is_key_of_listener(const ConfigKey& key) {
  constexpr std::string_view kOthers[] = {"connections.max.reauth.ms", "max.connection.creation.rate",
                                          "max.connections", "num.network.threads", "principal.builder.class"};
  return key.name.starts_with("ssl.") || key.name.starts_with("sasl.") || key.name.starts_with("muir.sasl.") ||
         std::ranges::find(kOthers, key.name) != std::end(kOthers);
}

bool asks_for_nothing(const ConfigKey& key, const std::string& text) {
  static const ConfigMap kSample = BrokerConfig::embedded_default();
  const auto sample = kSample.find(key.name);
  if (sample != kSample.end() && trim(text) == sample->second) return true;
  const auto wanted = parse_value(key, text);
  const auto by_default = default_value(key);
  return wanted && by_default && *wanted == *by_default;
}

bool is_built_in_assignor(const std::string& name) {
  constexpr std::string_view kBuiltIn[] = {"uniform",
                                           "range",
                                           "simple",
                                           "org.apache.kafka.coordinator.group.assignor.UniformAssignor",
                                           "org.apache.kafka.coordinator.group.assignor.RangeAssignor",
                                           "org.apache.kafka.coordinator.group.assignor.SimpleAssignor"};
  return std::ranges::find(kBuiltIn, name) != std::end(kBuiltIn);
}

bool names_foreign_class(const ConfigKey& key, const std::string& text) {
  if (key.name == "group.consumer.assignors" || key.name == "group.share.assignors")
    return !std::ranges::all_of(split_list(text), is_built_in_assignor);
  if (key.name == "group.streams.assignors") return trim(text) != "sticky";
  if (key.name == "group.streams.topology.description.plugin.class") return trim(text) != kInMemoryTopologyDescriptions;
  return key.name == "replica.selector.class" && trim(text) != kRackAwareSelector;
}

// server/admin/strimzi reads these keys.
bool is_used_by_metrics_reporter(const BrokerConfig& config, const std::string& name) {
  if (!name.starts_with("prometheus.metrics.reporter.listener") && name != kReporterAllowListKey) return false;
  const auto reporters = config.given().find("metric.reporters");
  return reporters != config.given().end() && reporters->second.find("io.strimzi.kafka.metrics.") != std::string::npos;
}

bool is_used(const ConfigKey& key) { return key.fate == Fate::honoured || key.fate == Fate::protects; }

bool is_tuning_of_plugin_client(std::string_view name) {
  for (const std::string_view prefix :
       {"cruise.control.metrics.reporter.", "client.quota.callback.static.kafka.admin."})
    if (name.starts_with(prefix)) return tunes_java_client(name.substr(prefix.size()));
  return false;
}

// Returns whether a key of ours belongs to a feature that another key has to turn on, and does not.
bool lacks_its_switch(const BrokerConfig& config, std::string_view name) {
  constexpr std::pair<std::string_view, std::string_view> kSwitches[] = {
      {"muir.admin.", "muir.admin.listener"},
      {"muir.balancer.", "muir.balancer.enable"},
      {"muir.encryption.transit.", "muir.encryption.transit.url"},
      {"muir.proxy.protocol.", "muir.proxy.protocol.listeners"},
      {"muir.tenants.audit.", "muir.tenants.audit.dir"}};
  if (name == "muir.admin.metrics.partitions.enable") return false;  // It applies to the other ports with metrics too.
  return std::ranges::any_of(kSwitches, [&](const auto& entry) {
    if (!name.starts_with(entry.first) || name == entry.second) return false;
    const std::string value = config.value(entry.second).value_or("");
    return value.empty() || value == "false";
  });
}

// `suffix` follows the prefix of the listener.  It is the name of `key`, which a mechanism may precede.
bool listener_reads(const BrokerConfig& config, const std::string& listener, std::string_view suffix,
                    const ConfigKey& key) {
  const auto known = config.listener_security_protocols.find(listener);
  const auto protocol = known == config.listener_security_protocols.end() ? SecurityProtocol::PLAINTEXT : known->second;
  const bool is_of_sasl = key.name.find("sasl.") != std::string_view::npos || key.name == "connections.max.reauth.ms";
  if (is_of_sasl && !speaks_sasl(protocol)) return false;
  if (suffix == key.name) return !key.name.starts_with("ssl.") || speaks_tls(protocol);
  const std::string* const enabled = ListenerKeys(config.effective(), listener).find("sasl.enabled.mechanisms");
  auto mechanisms = split_list(to_lower(enabled != nullptr ? trim(*enabled) : "gssapi"));
  if (std::ranges::count(config.controller_listener_names, listener) > 0)
    mechanisms.push_back(to_lower(config.value("sasl.mechanism.controller.protocol").value_or("")));
  return is_of_sasl && std::ranges::count(mechanisms, suffix.substr(0, suffix.find('.'))) > 0;
}

class Findings {
 public:
  explicit Findings(const BrokerConfig& config) : config_(config) {}

  void add(const std::string& name, const std::string& text) {
    if (name.starts_with(kListenerPrefix)) return add_of_listener(name, text);
    if (is_authorizer_key(config_.given(), name)) {
      if (name.find("metrics") != std::string::npos && to_lower(text) != "false") found_.unused.push_back(name);
      return;
    }
    if (StaticQuotaConfig::reads(config_.given(), name) || CruiseControlConfig::reads(config_.given(), name)) {
      if (is_tuning_of_plugin_client(name)) found_.unused.push_back(name);
      return;
    }
    if (const Fate fate = fate_in_tiered_storage(config_.given(), name); fate != Fate::waiting) {
      if (fate == Fate::no_meaning) found_.unused.push_back(name);
      return;
    }
    if (lists_reporters(name)) {
      if (!ignored_reporters(name, text).empty()) found_.unused.push_back(name);
      return;
    }
    const ConfigKey* key = find_broker_key(name);
    if (const auto row = std::ranges::find(plugin_keys(), name, &ConfigKey::name); row != plugin_keys().end())
      key = &*row;
    if (name.starts_with("muir.tenant.") || is_used_by_metrics_reporter(config_, name)) return;
    if (name.starts_with(TopicPolicy::kOfCluster)) return;
    if (name.starts_with("config.providers.")) return;
    if (key == nullptr || is_dynamic_only(name))
      found_.unknown.push_back(key == nullptr ? name + suggest_broker_key(name) : name);
    else if ((!is_used(*key) || names_foreign_class(*key, text)) && !asks_for_nothing(*key, text))
      (is_used(*key) ? found_.foreign_classes : found_.unused).push_back(name);
    else if (lacks_its_switch(config_, name) && !asks_for_nothing(*key, text))
      found_.feature_is_off.push_back(name);
  }

  const IneffectiveKeys& found() const { return found_; }

 private:
  // The controllers' listeners are known in a process that only connects to them.
  bool exists(const std::string& listener) const {
    const auto& controllers = config_.controller_listener_names;
    return std::ranges::find(config_.listeners, listener, &Endpoint::listener_name) != config_.listeners.end() ||
           std::ranges::find(controllers, listener) != controllers.end();
  }

  void add_of_listener(const std::string& name, const std::string& text) {
    const std::string_view rest = std::string_view(name).substr(kListenerPrefix.size());
    const std::string_view spelled = rest.substr(0, rest.find('.'));
    const std::string listener = to_upper(spelled);
    const bool is_admin = name.starts_with(kAdminListenerPrefix);
    const std::string_view suffix = strip_listener_prefix(name);
    const ConfigKey* key = row_behind_prefix(suffix);
    if (!exists(listener) && !(is_admin && config_.value("muir.admin.listener")))
      found_.no_listener.push_back(name);
    else if (spelled != to_lower(spelled))
      found_.unknown.push_back(name + " (write the listener in lower case)");
    else if (key == nullptr)
      found_.unknown.push_back(name + suggest_broker_key(suffix));
    else if (!is_key_of_listener(*key))
      found_.not_of_listener.push_back(name);
    else if (!is_used(*key) && !asks_for_nothing(*key, text))
      found_.unused.push_back(name);
    else if (!(is_admin ? admin_listener_reads(suffix) : listener_reads(config_, listener, suffix, *key)))
      found_.feature_is_off.push_back(name);
  }

  bool admin_listener_reads(std::string_view key) const {
    return key.starts_with("ssl.") && config_.value("muir.admin.listener").value_or("").starts_with("https://");
  }

  const BrokerConfig& config_;
  IneffectiveKeys found_;
};

enum class DynamicEffect : std::uint8_t { at_once, at_start, never };

// Says when a dynamic setting takes effect, if the same setting has an effect in the file.  Keys outside of the tables
// belong to plug-ins, which read the file.
DynamicEffect dynamic_effect_of(const BrokerConfig& config, const std::string& name) {
  // Keys that name files and URLs count only in the file, so that no client can choose them.
  constexpr std::string_view kOnlyInFile[] = {
      "config.providers", "metric.reporters",  "muir.",
      "sasl.login.",      "sasl.oauthbearer.", "sasl.server.callback.handler.class"};
  constexpr std::string_view kAtStart[] = {"num.recovery.threads.per.data.dir",
                                           "remote.log.index.file.cache.total.size.bytes",
                                           "remote.log.manager.copier.thread.pool.size",
                                           "remote.log.manager.expiration.thread.pool.size",
                                           "remote.log.manager.follower.thread.pool.size",
                                           "remote.log.reader.threads",
                                           "sasl.kerberos.service.name",
                                           "sasl.mechanism.inter.broker.protocol",
                                           "ssl.endpoint.identification.algorithm"};
  if (name == kReporterAllowListKey || name.find(".remote.log.metadata.topic.") != std::string::npos)
    return DynamicEffect::at_once;
  const std::string_view suffix = strip_listener_prefix(name);
  const ConfigKey* const key = suffix.empty() ? find_broker_key(name) : row_behind_prefix(suffix);
  if (key == nullptr || name.starts_with(kAdminListenerPrefix) ||
      std::ranges::any_of(kOnlyInFile, [key](std::string_view prefix) { return key->name.starts_with(prefix); }))
    return DynamicEffect::never;
  // A controller has none of the parts that read these keys, so a restart would change nothing.
  return config.is_broker && std::ranges::count(kAtStart, key->name) > 0 ? DynamicEffect::at_start
                                                                         : DynamicEffect::at_once;
}

std::string group_of(std::string_view reason, const std::vector<std::string>& names) {
  return names.empty() ? "" : fmt::format(" {}: {}.", reason, join(names, ", "));
}

std::string groups_of(IneffectiveKeys keys) {
  keys.unused.insert(keys.unused.end(), keys.foreign_classes.begin(), keys.foreign_classes.end());
  std::ranges::sort(keys.unused);
  return group_of("Not used by this version", keys.unused) + group_of("Unknown", keys.unknown) +
         group_of("For a listener that does not exist", keys.no_listener) +
         group_of("Not a key of a single listener", keys.not_of_listener) +
         group_of("For a protocol, mechanism or feature that is not enabled", keys.feature_is_off);
}

ConfigMap dynamic_settings_of(const BrokerConfig& config) {
  ConfigMap settings = config.this_broker();
  settings.insert(config.cluster_defaults().begin(), config.cluster_defaults().end());
  std::erase_if(settings, [](const auto& entry) { return is_dynamic_only(entry.first); });
  return settings;
}

// Returns the keys whose dynamic value has been set, changed or deleted since the start, and is read only then.
std::vector<std::string> keys_that_wait_for_start(const BrokerConfig& config, const BrokerConfig& at_start) {
  ConfigMap changed = dynamic_settings_of(config);
  changed.merge(dynamic_settings_of(at_start));
  std::vector<std::string> names;
  for (const auto& [name, text] : changed) {
    const auto value_in = [&key = name](const BrokerConfig& one) {
      return one.value(key).value_or(setting_or(one.effective(), key));
    };
    if (dynamic_effect_of(config, name) == DynamicEffect::at_start && value_in(config) != value_in(at_start))
      names.push_back(name);
  }
  return names;
}

}  // namespace

bool tunes_java_client(std::string_view key) {
  constexpr std::string_view kTuning[] = {"acks",
                                          "batch.size",
                                          "buffer.memory",
                                          "client.dns.lookup",
                                          "enable.idempotence",
                                          "enable.metrics.push",
                                          "max.in.flight.requests.per.connection",
                                          "max.request.size",
                                          "metadata.recovery.strategy",
                                          "metric.reporters",
                                          "receive.buffer.bytes",
                                          "retries",
                                          "send.buffer.bytes",
                                          "connections.max.idle.ms",
                                          "default.api.timeout.ms",
                                          "delivery.timeout.ms",
                                          "linger.ms",
                                          "max.block.ms",
                                          "metadata.max.age.ms",
                                          "metadata.max.idle.ms",
                                          "reconnect.backoff.max.ms",
                                          "reconnect.backoff.ms",
                                          "request.timeout.ms",
                                          "retry.backoff.max.ms",
                                          "retry.backoff.ms",
                                          "socket.connection.setup.timeout.max.ms",
                                          "socket.connection.setup.timeout.ms"};
  return std::ranges::count(kTuning, key) > 0;
}

IneffectiveKeys find_ineffective_keys(const BrokerConfig& config, const ConfigMap& keys) {
  Findings findings(config);
  for (const auto& [name, text] : keys) findings.add(name, text);
  return findings.found();
}

std::optional<std::string> name_ineffective_keys(const BrokerConfig& config) {
  IneffectiveKeys keys = find_ineffective_keys(config, config.given());
  std::erase_if(keys.unused, lists_reporters);  // A line of their own names the classes.
  std::vector<std::string> topic_rules;
  for (const auto& [name, text] : config.given())
    if (!config.is_controller && name.starts_with(TopicPolicy::kOfCluster)) topic_rules.push_back(name);
  const std::string groups = groups_of(std::move(keys)) + group_of("Only a controller applies them", topic_rules);
  if (groups.empty()) return std::nullopt;
  return "Configuration keys without effect." + groups;
}

std::optional<std::string> name_ineffective_dynamic_keys(const BrokerConfig& config, const BrokerConfig& at_start) {
  Findings findings(config);
  std::vector<std::string> only_in_file;
  for (const auto& [name, text] : dynamic_settings_of(config)) {
    if (const auto in_file = config.given().find(name); in_file != config.given().end() && in_file->second == text)
      continue;  // The start has named it, if it has no effect.
    const bool has_effect_in_file = groups_of(find_ineffective_keys(config, {{name, text}})).empty();
    if (!has_effect_in_file)
      findings.add(name, text);
    else if (dynamic_effect_of(config, name) == DynamicEffect::never)
      only_in_file.push_back(name);
  }
  const std::string groups = groups_of(findings.found()) + group_of("Read only from the file", only_in_file) +
                             group_of("Read at the next start", keys_that_wait_for_start(config, at_start));
  if (groups.empty()) return std::nullopt;
  return "Dynamic settings without effect." + groups;
}

}  // namespace muir::server
