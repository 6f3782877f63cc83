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

// Decides whether a tenant gets the topics and settings that it wants, and completes them with its defaults.  It does
// no I/O: a broker has the facts in its image, and a proxy asks the upstream cluster.  What it admits refers to the
// facts. The caller then counts that towards the tenant's limits.
struct TopicAdmission {
  using NewTopic = wire::CreateTopicsRequest::CreatableTopic;

  MaybeTopicRefusal admit(NewTopic& topic) const;
  MaybeTopicRefusal admit_growth(std::int64_t partitions, bool has_assignment) const;

  // Admits a resource of either AlterConfigs request.  `existing` are its own settings.
  template <class Resource>
  MaybeTopicRefusal admit_settings(Resource& resource, const ConfigMap& existing) const;

  const TenantSettings& settings;
  const InheritedValues& inherited;
};

// Returns the message for a tenant that may not have `more` in addition to `existing`, or nothing if it may.
std::optional<std::string> exceeded_topic_limit(const TenantLimits& limits, TopicCounts existing, TopicCounts more);

// Returns the message for a topic setting that only the operator may make, or nothing for any other setting.  With
// these a tenant could use disk space that its limit does not count, or change how the operator moves replicas.
std::optional<std::string> forbidden_topic_setting(std::string_view key, std::optional<std::string_view> value);

}  // namespace muir::server
