#pragma once

#include <string_view>

#include "server/config/files/config_error.h"

namespace muir::server {

// Adds the recommended rules and limits to the settings of a tenant, which include its secret.  It leaves out those
// that the tenant has, and those that would contradict one of its settings.
void add_recommended_settings(std::string_view tenant, ConfigMap& settings);

// Returns whether the settings of a tenant have any limit, or any rule for topics.
bool has_rule_or_limit(const ConfigMap& settings);

}  // namespace muir::server
