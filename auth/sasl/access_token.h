#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace muir::auth {

// The OAuth token with which a client has authenticated, for an authorizer that presents it to its issuer.
struct AccessToken {
  std::string text;                // A secret: never log it.
  std::int64_t expires_at_ms = 0;  // Since 1970.
  std::vector<std::string> groups;
  std::string principal_name{};
  std::int64_t issued_at_ms = 0;  // 0 if the token does not say.
  std::vector<std::string> scopes{};
};

}  // namespace muir::auth
