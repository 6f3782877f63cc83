#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "server/transport/tokens/token_settings.h"
#include "wire/base/result.h"

// What a client does with its OAuth token, without I/O.  No error message contains a part of a token.
namespace muir::server {

inline constexpr std::size_t kTokenResponseBytesMax = std::size_t{512} * 1024;

// Returns a new token for a broker.  Does not block.
using TokenForHost = std::function<std::string(std::string_view host)>;

struct IssuedToken {
  std::string text;
  std::optional<std::chrono::seconds> lifetime;  // The remaining time, if it is known.  From zero to a year.
  TokenForHost for_host = nullptr;               // If it is set, logins use it instead of `text`.
};
using TokenResult = BasicResult<IssuedToken, std::string>;

// Reads a token, with or without a byte-order mark and white space around it.  It is not verified.
TokenResult parse_bearer_token(std::string_view text, std::int64_t now_ms);

// Reads the response of a token endpoint.
TokenResult parse_token_response(unsigned status, std::string_view body, std::int64_t now_ms);

// Returns the time until a new token is requested, at least a second.  `chance` is a random number from 0 to 1.
std::chrono::milliseconds renewal_delay(std::chrono::seconds lifetime, const TokenRenewal& renewal, double chance);

// Returns the client's first message of OAUTHBEARER (RFC 7628).
std::string bearer_message(std::string_view token, const ConfigMap& extensions);

}  // namespace muir::server
