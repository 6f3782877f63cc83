#include "server/broker/links/mirror/copy_settings.h"

#include <algorithm>

#include "server/config/files/config_text.h"
#include "server/config/keys/client_keys.h"
#include "server/config/keys/config_value.h"
#include "server/config/keys/key_table.h"
#include "server/config/keys/schema_keys.h"
#include "server/config/topics/topic_config.h"
#include "server/config/topics/topic_values.h"
#include "server/tenancy/tenant/topic_rules.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

// These decide which records a topic keeps, and in which form.
constexpr const char* kKeptEqual[] = {
    "cleanup.policy",         "compression.type",      "delete.retention.ms", "max.compaction.lag.ms",
    "message.timestamp.type", "min.compaction.lag.ms", "retention.bytes",     "retention.ms"};
// With a lower value, producers would get new errors or a weaker guarantee.
constexpr const char* kKeptAtLeast[] = {"max.message.bytes", "message.timestamp.after.max.ms",
                                        "message.timestamp.before.max.ms", "min.insync.replicas"};
constexpr const char* kOldTimestampKey = "message.timestamp.difference.max.ms";

std::int64_t setting_number(std::string_view text) { return parse_java_integer<std::int64_t>(trim(text)).value_or(0); }

// Returns the value as this cluster prints it, or nothing if the key or the value is not valid here.
std::optional<std::string> usable_setting(std::string_view name, std::string_view text) {
  // Older brokers show log.retention.hours=-1 in milliseconds.
  if (name == "retention.ms" && setting_number(text) < 0) return "-1";
  return own_topic_value(name, {{std::string(name), std::string(text)}});
}

bool is_about_tiering(const ConfigMap::value_type& setting) {
  return setting.first.starts_with("remote.") || setting.first.starts_with("local.retention.");
}

}  // namespace

CopyRules::CopyRules(const BrokerConfig& broker, const TenantSettings* tenant) : broker_(broker), tenant_(tenant) {
  if (tenant != nullptr) stored_ = tenant->topic_defaults;
  if (tenant != nullptr && tenant->topic_policy) policies_.push_back(*tenant->topic_policy);
  if (auto policy = TopicPolicy::parse(broker.given(), TopicPolicy::kOfCluster))
    policies_.push_back(std::move(*policy));
  const InheritedValues inherited = inherited_values(broker);
  for (const TopicPolicy& policy : policies_)
    for (const auto& [key, value] : policy.replacements(inherited)) stored_.emplace(key, value);
  effective_ = stored_;
  effective_.insert(inherited.settings.begin(), inherited.settings.end());
  for (const ConfigKey& key : topic_keys()) effective_.emplace(key.name, key.default_text);
}

std::string CopyRules::check(std::string_view key, std::string_view value) const {
  for (const TopicPolicy& policy : policies_)
    if (const auto refusal = policy.check(key, value)) return refusal->message;
  return "";
}

std::string CopyRules::check_count(std::string_view key, std::int64_t count) const {
  for (const TopicPolicy& policy : policies_)
    if (const auto refusal = policy.check_count(key, count)) return refusal->message;
  return "";
}

std::int32_t CopyRules::replicas_for(std::int32_t at_source, std::int32_t brokers) const {
  std::int32_t replicas = std::max(1, std::min(std::max(at_source, broker_.default_replication_factor), brokers));
  if (tenant_ != nullptr) replicas = static_cast<std::int32_t>(tenant_->default_replication_factor.value_or(replicas));
  for (const TopicPolicy& policy : policies_) {
    const std::int32_t allowed = policy.replacement_of_count(TopicPolicy::kReplicationFactor, replicas);
    if (allowed != kUseDefault) replicas = allowed;
  }
  return replicas;
}

void CopyRules::add_inherited(const SourceSettings& source, ConfigMap& settings) const {
  for (const char* const key : kKeptEqual) {
    const auto found = source.inherited.find(key);
    if (found == source.inherited.end()) continue;
    const auto value = usable_setting(key, found->second);
    if (value && value != usable_setting(key, effective_.at(key))) settings.emplace(key, *value);
  }
  const ClientKeys inherited{source.inherited};
  for (const std::string key : kKeptAtLeast) {
    const bool is_about_time = key.starts_with("message.timestamp.");
    if (const auto old = source.own.find(kOldTimestampKey); is_about_time && old != source.own.end())
      settings.emplace(key, old->second);
    const auto value =
        usable_setting(key, inherited.text(key, is_about_time ? inherited.text(kOldTimestampKey, "") : ""));
    if (value && setting_number(*value) > setting_number(effective_.at(key)) && check(key, *value).empty())
      settings.emplace(key, *value);
  }
}

CopySettings CopyRules::settings_for(const SourceSettings& source, std::int32_t replicas) const {
  CopySettings copy;
  ConfigMap& settings = copy.settings;
  for (const auto& [key, text] : source.own) {
    // Throttles name brokers of the source.
    if (key == kOldTimestampKey || key.ends_with(".throttled.replicas")) continue;
    const auto value = usable_setting(key, text);
    const bool is_known = !is_schema_topic_key(key) || has_schema_registry(broker_);
    if (value && is_known && !(tenant_ != nullptr && forbidden_topic_setting(key, *value))) {
      settings.emplace(key, *value);
    } else {
      copy.dropped.push_back(key);
    }
  }
  add_inherited(source, settings);
  settings.insert(stored_.begin(), stored_.end());
  const std::string in_sync = "min.insync.replicas";
  if (setting_number(ClientKeys{settings}.text(in_sync, effective_.at(in_sync))) > replicas)
    settings[in_sync] = std::to_string(replicas);

  auto valid = validate_topic_configs({}, settings, broker_);
  if (!valid) {
    for (const auto& setting : settings)
      if (is_about_tiering(setting) && source.own.contains(setting.first)) copy.dropped.push_back(setting.first);
    std::erase_if(settings, is_about_tiering);
    valid = validate_topic_configs({}, settings, broker_);
  }
  if (!valid) copy.problem = valid.error().message;
  for (const auto& [key, value] : settings)
    if (copy.problem.empty()) copy.problem = check(key, value);
  return copy;
}

}  // namespace muir::server
