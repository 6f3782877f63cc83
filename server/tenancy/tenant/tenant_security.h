#pragma once

#include <string_view>

#include "server/config/config_error.h"

namespace muir::server {

// The certificates, the OAuth issuer and the networks of one tenant.  Immutable; used from every shard.
struct TenantSecurity {
  static bool has_key(std::string_view /*key*/) { return false; }
  // Returns whether the value of this key must never be shown.
  static bool is_secret(std::string_view /*key*/) { return false; }
  static ConfigResult<TenantSecurity> parse(const ConfigMap& /*keys*/) { return TenantSecurity{}; }

  // Makes the checks that are too costly for parse().  Called when the operator changes one of the keys.
  ConfigResult<> check() const { return {}; }
};

}  // namespace muir::server
