#pragma once

#include <memory>
#include <string_view>

#include "auth/sasl/access_token.h"
#include "auth/sasl/oauth_bearer_exchange.h"
#include "auth/sasl/plain_exchange.h"
#include "server/request/login/strimzi/issuer_calls.h"

namespace muir::server {

struct StrimziHandler;

// The message of a failure after which the client should try again.
inline constexpr std::string_view kIssuerUnavailable =
    "Authentication failed: the authorization server is unavailable; try again later.";

struct StrimziStep {
  auth::SaslStep step;                             // Never a challenge.
  std::shared_ptr<const auth::AccessToken> token;  // Null if none was valid.
};

// Evaluates a client's message of OAUTHBEARER or PLAIN by one of Strimzi's handlers.  The arguments outlive the task.
Task<StrimziStep> evaluate_by_strimzi(StrimziHandler& handler, const WaitingLogin& login,
                                      auth::OAuthBearerExchange& exchange, ByteView message);
Task<StrimziStep> evaluate_by_strimzi(StrimziHandler& handler, const WaitingLogin& login, auth::PlainExchange& exchange,
                                      ByteView message);

}  // namespace muir::server
