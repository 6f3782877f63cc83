#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/proxy/proxy_settings.h"

namespace muir::server {

// Keys of a proxy's file that change together, with their new values.  A key without a value is removed.
using KeyChanges = std::map<std::string, std::optional<std::string>>;

// Returns the changes in a rejected file that take access away: docs/features/proxy.md lists them.  None of them
// weakens a denial or deletes data, because the rest of the file does not apply.
std::vector<KeyChanges> access_removals(const ProxySettings& in_force, const ConfigMap& rejected);

}  // namespace muir::server
