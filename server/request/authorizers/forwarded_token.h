#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "auth/sasl/access_token.h"

// A client's token as Strimzi's OAuthKafkaPrincipalBuilder writes it into the principal of an Envelope request.
namespace muir::server {

std::string encode_forwarded_token(const auth::AccessToken& token, std::string_view user);

// Returns null if the text is malformed or too long.
std::shared_ptr<const auth::AccessToken> decode_forwarded_token(std::string_view text);

}  // namespace muir::server
