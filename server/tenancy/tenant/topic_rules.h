#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/config/topic_policy.h"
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

// Checks the changes that a client wants for a topic.  `inherited` is used only if the tenant has rules.
MaybeTopicRefusal check_topic_settings(const TenantSettings& settings, const InheritedValues& inherited,
                                       std::span<const SettingChange> changes);

// The same for a resource of either AlterConfigs request.  The older one deletes the keys that it omits, so it gets the
// replacements of inherited values, like a new topic.
template <class Config>
MaybeTopicRefusal apply_setting_rules(const TenantSettings& settings, const InheritedValues& inherited,
                                      std::vector<Config>& configs) {
  auto refusal = check_topic_settings(settings, inherited, setting_changes(configs));
  if constexpr (!requires(Config config) { config.config_operation; }) {
    if (!refusal && settings.topic_policy) settings.topic_policy->add_replacements(inherited, configs);
  }
  return refusal;
}

// Checks a new topic, and gives it the tenant's defaults and those replacements.  It then refers to `settings`.
MaybeTopicRefusal apply_topic_rules(const TenantSettings& settings, const InheritedValues& inherited,
                                    wire::CreateTopicsRequest::CreatableTopic& topic);

// Gives a new topic the tenant's defaults for everything that the client has not set.  The topic then refers to
// `settings`.
void add_topic_defaults(const TenantSettings& settings, wire::CreateTopicsRequest::CreatableTopic& topic);

// Returns the message for a tenant that may not have `more` in addition to `existing`, or nothing if it may.
std::optional<std::string> exceeded_topic_limit(const TenantLimits& limits, TopicCounts existing, TopicCounts more);

// Returns the message for a topic setting that only the operator may make, or nothing for any other setting.  With
// these a tenant could use disk space that its limit does not count, or change how the operator moves replicas.
std::optional<std::string> forbidden_topic_setting(std::string_view key, std::optional<std::string_view> value);

}  // namespace muir::server
