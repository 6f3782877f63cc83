#pragma once

#include <map>
#include <string_view>

#include "server/config/topic_policy.h"

namespace muir::server {

using SettingViews = std::map<std::string_view, std::string_view>;

// The settings that a topic of a tenant would have, by who has chosen them.
struct TopicChoices {
  SettingViews of_client;
  SettingViews of_host;  // The tenant's defaults, and the replacements of inherited values.
};

// Some keys of a topic are valid only in combination, such as local.retention.ms and retention.ms.  Returns the nearest
// valid values for those that the client has not chosen, as far as `policy` allows them.  `policy` may be null.
// The result refers to the arguments.
SettingViews resolve_conflicts(const TopicChoices& choices, const InheritedValues& inherited,
                               const TopicPolicy* policy);

// Returns the value of a key for a topic without a value of its own, or an empty text for an unknown key.
std::string_view value_inherited_by_topic(const InheritedValues& inherited, std::string_view key);

inline bool compacts(std::string_view cleanup_policy) {
  return cleanup_policy.find("compact") != std::string_view::npos;
}

}  // namespace muir::server
