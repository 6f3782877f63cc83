#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/config/topic_policy.h"
#include "server/tenancy/tenant/default_conflicts.h"
#include "server/tenancy/tenant/owned_topics.h"
#include "server/tenancy/tenant/setting_changes.h"
#include "server/tenancy/tenant/tenant_settings.h"
#include "wire/schema/create_topics_request.h"

// The rules for the topics of a tenant.  The broker and the proxy both apply them.
namespace muir::server {

// Fails if a default of the tenant violates one of its rules.
ConfigResult<> check_topic_defaults(const TenantSettings& settings);

// Returns what the topics of a broker with this effective configuration inherit.
InheritedValues inherited_values(const BrokerConfig& broker);

// Returns whether a change repeats what a description shows of a key that only the operator may set.  Tools copy whole
// descriptions, so such a change is left out of the request, and not refused.
bool repeats_operators_value(const TenantSettings& settings, const InheritedValues& inherited,
                             const SettingChange& change);

// Checks the changes that a client wants for a topic.
MaybeTopicRefusal check_topic_settings(const TenantSettings& settings, const InheritedValues& inherited,
                                       std::span<const SettingChange> changes);

// Returns the settings that the host adds to these changes: defaults, replacements of inherited values, and values that
// end a conflict with the client's.  `existing` are the topic's own settings, or null for a new topic.  The result
// refers to the arguments.
SettingViews settings_of_host(const TenantSettings& settings, const InheritedValues& inherited,
                              std::span<const SettingChange> changes, const ConfigMap* existing, bool replaces_all);

// Checks and completes the settings of a topic in CreateTopics or either AlterConfigs request.
template <class Config>
MaybeTopicRefusal apply_setting_rules(const TenantSettings& settings, const InheritedValues& inherited,
                                      const ConfigMap* existing, std::vector<Config>& configs) {
  constexpr bool kReplacesAll = !requires(Config config) { config.config_operation; };
  std::erase_if(configs,
                [&](const Config& one) { return repeats_operators_value(settings, inherited, setting_change(one)); });
  const std::vector<SettingChange> changes = setting_changes(configs);
  if (auto refusal = check_topic_settings(settings, inherited, changes)) return refusal;
  for (const auto& [key, value] : settings_of_host(settings, inherited, changes, existing, kReplacesAll)) {
    std::erase_if(configs, [name = key](const Config& deleted) { return deleted.name == name; });
    configs.push_back({.name = key, .value = value});
  }
  return std::nullopt;
}

// The same for a new topic, with its partitions and replicas.  It then refers to `settings` and `inherited`.
MaybeTopicRefusal apply_topic_rules(const TenantSettings& settings, const InheritedValues& inherited,
                                    wire::CreateTopicsRequest::CreatableTopic& topic);

// Returns the message for a tenant that may not have `more` in addition to `existing`, or nothing if it may.
std::optional<std::string> exceeded_topic_limit(const TenantLimits& limits, TopicCounts existing, TopicCounts more);

// Returns the message for a topic setting that only the operator may make, or nothing for any other setting.  With
// these a tenant could use disk space that its limit does not count, or change how the operator moves replicas.
std::optional<std::string> forbidden_topic_setting(std::string_view key, std::optional<std::string_view> value);

}  // namespace muir::server
