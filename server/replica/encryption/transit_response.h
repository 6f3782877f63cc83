#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "storage/encryption/key_slot.h"

namespace muir::server {

struct TransitError {
  enum class Kind : std::uint8_t {
    failed,    // Says nothing about the key: no response, a sealed server.  The key in memory stays.
    denied,    // The same, because the token is invalid or lacks the permission.
    no_key,    // The engine has no such transit key.  The key in memory is dropped.
    rejected,  // The transit key exists but does not decrypt this ciphertext.  The ciphertext is kept.
  };

  Kind kind = Kind::failed;
  std::string message;
};

template <class T>
using TransitResult = BasicResult<T, TransitError>;

// The valid fields of a successful response of the transit engine.  The others are empty.
struct TransitResponse {
  std::string ciphertext;
  storage::TenantKeyPtr plaintext;
  std::string token{};           // After a login or a renewal.  A secret.
  std::chrono::seconds lease{};  // The time that is left for that token.  0: it does not expire.
};

TransitResult<TransitResponse> parse_transit_response(unsigned status, std::string_view body);

// Returns whether the text can be a token or a secret, and so stand in an HTTP header.
bool is_transit_secret(std::string_view text);

// Returns the version of the transit key in "vault:v3:BASE64", or 0 for any other text.
std::uint32_t transit_version_of(std::string_view ciphertext);

}  // namespace muir::server
