#pragma once

#include <stop_token>

#include "server/config/files/config_error.h"
#include "server/transport/tokens/issued_token.h"

// IAM of Amazon MSK.  The token of OAUTHBEARER is a URL that is presigned with the credentials of AWS.
namespace muir::server {

inline constexpr std::string_view kMskLoginHandler = "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler";

// Returns the keys of a client, with OAUTHBEARER in the place of AWS_MSK_IAM.  MSK serves both on the same port.
ConfigMap with_msk_as_oauth(ConfigMap keys);

// Reads the options of the login module.  Fails for one that is not implemented.
ConfigResult<TokenSettings> read_msk_login_handler(const ConfigMap& options);

// Gets credentials, so it blocks.  The result signs a new token for each login.
TokenResult request_msk_token(const ConfigMap& options, const std::stop_token& stop);

}  // namespace muir::server
