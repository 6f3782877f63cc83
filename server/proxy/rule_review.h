#pragma once

#include <string>
#include <vector>

#include "server/config/files/properties.h"
#include "server/proxy/proxy_settings.h"

namespace muir::server {

// A line of a proxy's file that does not have the effect that it states.
struct RuleFinding {
  int line = 0;               // 0: the key comes from --override.
  std::string message;        // Begins with the key, and never contains a password.
  bool loses_denial = false;  // The proxy must not use the file.
};

// Finds the rules, users and tenants that can match no client, and the lines that a later one replaces
// (docs/features/proxy.md).  `lines` are those of the file of `settings`.  The result is in their order.
std::vector<RuleFinding> review_rules(const ProxySettings& settings, const std::vector<PropertyLine>& lines);

}  // namespace muir::server
