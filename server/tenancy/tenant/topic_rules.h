#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/tenancy/tenant/owned_topics.h"
#include "server/tenancy/tenant/tenant_settings.h"
#include "wire/schema/create_topics_request.h"

// The rules for the topics of a tenant.  The broker and the proxy both apply them.
namespace muir::server {

// In CreateTopics, this number of partitions or replicas asks for the default.
inline constexpr std::int32_t kUseDefault = -1;

// Gives a new topic the tenant's defaults for everything that the client has not set.  The topic then refers to
// `settings`.  Returns whether its number of partitions is still left to the broker.
bool add_topic_defaults(const TenantSettings& settings, wire::CreateTopicsRequest::CreatableTopic& topic);

// Returns the message for a tenant that may not have `more` in addition to `existing`, or nothing if it may.
std::optional<std::string> exceeded_topic_limit(const TenantLimits& limits, TopicCounts existing, TopicCounts more);

// Returns the message for a topic setting that only the operator may make, or nothing for any other setting.  With
// these a tenant could use disk space that its limit does not count, or change how the operator moves replicas.
std::optional<std::string> forbidden_topic_setting(std::string_view key, std::optional<std::string_view> value);

}  // namespace muir::server
