#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "server/request/session.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// Returns whether this client may create, describe, renew or expire delegation tokens (KIP-48).  It must be
// authenticated by SASL or by a client certificate, and not by a token, because a token could then renew itself without
// end.
bool may_ask_for_tokens(const Session& session);

// Splits a principal such as `User:alice`, as records contain it, at the first colon.
inline std::pair<std::string_view, std::string_view> split_principal(std::string_view text) {
  const auto colon = text.find(':');
  if (colon == std::string_view::npos) return {text, {}};
  return {text.substr(0, colon), text.substr(colon + 1)};
}

// The first version whose responses name the requester of a token (KIP-373).
inline constexpr std::int16_t kSaysRequester = 3;

// The value of time fields in an error response.
inline constexpr std::int64_t kNoTokenTime = -1;

}  // namespace muir::server
