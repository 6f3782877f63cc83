#include "server/config/ineffective_keys.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "server/config/authorizer_config.h"
#include "server/config/config_text.h"
#include "server/config/cruise_control_config.h"
#include "server/config/key_suggestion.h"
#include "server/config/key_table.h"
#include "server/config/metric_reporters.h"
#include "server/config/static_quota_config.h"
#include "server/config/streams_plugins.h"
#include "server/config/tiered_keys.h"
#include "server/config/topic_policy.h"

namespace muir::server {
namespace {

constexpr std::string_view kListenerPrefix = "listener.name.";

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
  return key.name.starts_with("ssl.") || key.name.starts_with("sasl.") ||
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
  if (!name.starts_with("prometheus.metrics.reporter.listener") && name != "prometheus.metrics.reporter.allowlist")
    return false;
  const auto reporters = config.given().find("metric.reporters");
  return reporters != config.given().end() && reporters->second.find("io.strimzi.kafka.metrics.") != std::string::npos;
}

bool is_used(const ConfigKey& key) { return key.fate == Fate::honoured || key.fate == Fate::protects; }

class Findings {
 public:
  explicit Findings(const BrokerConfig& config) : config_(config) {}

  void add(const std::string& name, const std::string& text) {
    if (name.starts_with(kListenerPrefix)) return add_of_listener(name, text);
    if (is_authorizer_key(config_.given(), name)) {
      if (name.find("metrics") != std::string::npos && to_lower(text) != "false") found_.unused.push_back(name);
      return;
    }
    if (StaticQuotaConfig::reads(config_.given(), name) || CruiseControlConfig::reads(config_.given(), name)) return;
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
    const std::string listener = to_upper(rest.substr(0, rest.find('.')));
    const std::string_view suffix = strip_listener_prefix(name);
    const ConfigKey* key = row_behind_prefix(suffix);
    if (!exists(listener))
      found_.no_listener.push_back(name);
    else if (key == nullptr)
      found_.unknown.push_back(name + suggest_broker_key(suffix));
    else if (!is_key_of_listener(*key))
      found_.not_of_listener.push_back(name);
    else if (!is_used(*key) && !asks_for_nothing(*key, text))
      found_.unused.push_back(name);
  }

  const BrokerConfig& config_;
  IneffectiveKeys found_;
};

}  // namespace

IneffectiveKeys find_ineffective_keys(const BrokerConfig& config, const ConfigMap& keys) {
  Findings findings(config);
  for (const auto& [name, text] : keys) findings.add(name, text);
  return findings.found();
}

std::optional<std::string> name_ineffective_keys(const BrokerConfig& config) {
  IneffectiveKeys keys = find_ineffective_keys(config, config.given());
  keys.unused.insert(keys.unused.end(), keys.foreign_classes.begin(), keys.foreign_classes.end());
  std::erase_if(keys.unused, lists_reporters);  // A line of their own names the classes.
  std::ranges::sort(keys.unused);
  std::string groups;
  const auto add_group = [&](std::string_view reason, const std::vector<std::string>& names) {
    if (!names.empty()) groups += fmt::format(" {}: {}.", reason, join(names, ", "));
  };
  add_group("Not used by this version", keys.unused);
  add_group("Unknown", keys.unknown);
  add_group("For a listener that does not exist", keys.no_listener);
  add_group("Not a key of a single listener", keys.not_of_listener);
  std::vector<std::string> topic_rules;
  for (const auto& [name, text] : config.given())
    if (!config.is_controller && name.starts_with(TopicPolicy::kOfCluster)) topic_rules.push_back(name);
  add_group("Only a controller applies them", topic_rules);
  if (groups.empty()) return std::nullopt;
  return "Configuration keys without effect." + groups;
}

}  // namespace muir::server
