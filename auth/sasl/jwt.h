#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "auth/sasl/json_web_keys.h"
#include "wire/base/result.h"

namespace muir::auth {

// What a token must say (RFC 7519), as Kafka's BrokerJwtValidator asks.
struct JwtRules {
  std::vector<std::string> audiences;  // The token names one of them.  Empty: it names none, or any_audience is set.
  bool any_audience = false;           // Only without `audiences`.
  std::optional<std::string> issuer;   // Not set: any.
  std::string subject_claim = "sub";
  std::string scope_claim = "scope";
  std::chrono::seconds clock_skew{30};
  // The name of a claim, and a text that the claim must be or list.
  std::optional<std::pair<std::string, std::string>> expected_claim{};
  std::string audience_claim = "aud";
};

struct JwtClaims {
  std::int64_t expires_at_ms = 0;
  std::string subject;
};

// Limits what is parsed before a signature has been verified.  The claims, which grow with the groups of a user, are
// parsed afterwards; they are as long as a request before the login may be.
inline constexpr std::size_t kJwtHeaderBytesMax = 16 * 1024;

// The claims of a token that one of `keys` has signed and that satisfies the rules at `now_ms`; else a reason for the
// log, which shows nothing of the token.
BasicResult<JwtClaims, std::string> verify_jwt(std::string_view token, const JsonWebKeys& keys, const JwtRules& rules,
                                               std::int64_t now_ms);

// Returns the payload of a token that `key` has signed, and checks no claim.
std::optional<OwnedBytes> signed_payload(std::string_view token, const JsonWebKey& key);

// The key id of a token's header, unverified: to see whether the issuer has got new keys.  Empty if there is none.
std::string jwt_key_id(std::string_view token);

}  // namespace muir::auth
