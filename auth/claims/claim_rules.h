#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "auth/claims/claim_query.h"
#include "auth/sasl/access_token.h"

namespace muir::auth {

// The rules by which Strimzi's OAuth handlers check a token's claims and name its user.
struct ClaimRules {
  // A claim of the top level, or a query.  With neither it is not configured.
  struct UserClaim {
    std::string name;
    std::optional<ClaimQuery> query;
    std::optional<std::string> prefix;

    bool is_set() const { return query || !name.empty(); }
  };

  std::optional<std::string> issuer;
  std::optional<std::string> audience;
  bool needs_bearer_type = true;          // For a JWT.
  std::optional<std::string> token_type;  // For an introspection response.
  std::optional<ClaimFilter> custom_check;
  UserClaim user;
  UserClaim fallback_user;
  std::optional<ClaimQuery> groups;
};

// A token without its text, or a reason for the log, which shows nothing of the token.
using ClaimVerdict = BasicResult<AccessToken, std::string>;

// All values below are JSON objects.

// Judges the claims of a JWT whose signature is verified.
ClaimVerdict judge_jwt_claims(const boost::json::value& claims, const ClaimRules& rules, std::int64_t now_ms);

// Returns whether an introspection response is about an active token, and has none of the rules' user claims.
bool needs_user_info(const boost::json::value& response, const ClaimRules& rules);

// Judges an introspection response (RFC 7662).  `user_info` is the response of the userinfo endpoint, or null.
ClaimVerdict judge_introspection(const boost::json::value& response, const boost::json::value* user_info,
                                 const ClaimRules& rules, std::int64_t now_ms);

}  // namespace muir::auth
