#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "wire/base/bytes.h"
#include "wire/base/result.h"

struct evp_pkey_st;  // OpenSSL's EVP_PKEY.

namespace muir::auth {

// The signatures that a token may carry (RFC 7518, RFC 8037).  None that the verifier could have made itself (HS256),
// and not "none" (CVE-2026-33557).
enum class JwsAlgorithm : std::uint8_t { RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512, EdDSA };

std::optional<JwsAlgorithm> parse_jws_algorithm(std::string_view name);

// One public key of an issuer (RFC 7517).
class JsonWebKey {
 public:
  JsonWebKey(std::shared_ptr<evp_pkey_st> key, std::string id, std::optional<JwsAlgorithm> algorithm);

  const std::string& id() const { return id_; }  // "kid"; may be empty.

  // Returns whether the key's type, and its curve, are those of the algorithm.
  bool fits(JwsAlgorithm algorithm) const;

  // Returns whether the issuer made the key for this algorithm ("alg").
  bool is_made_for(JwsAlgorithm algorithm) const { return algorithm_ == algorithm; }

  // The key fits the algorithm.
  bool verifies(JwsAlgorithm algorithm, ByteView signed_bytes, ByteView signature) const;

 private:
  std::shared_ptr<evp_pkey_st> key_;
  std::string id_;
  std::optional<JwsAlgorithm> algorithm_;  // "alg", if it is one that signs tokens.
};

// The keys of an issuer, at one time.  Immutable.
class JsonWebKeys {
 public:
  static constexpr std::size_t kKeysMax = 10'000;
  static constexpr std::size_t kCandidatesMax = 5;

  // A key of the set that verifies no token.
  struct IgnoredKey {
    std::string id;  // "kid"; may be empty.
    std::string reason;
    bool operator==(const IgnoredKey&) const = default;
  };

  // Whether a key must say that it is for signatures (`use`).  With `optional` it must not say anything else.
  enum class Use : std::uint8_t { optional, required, ignored };

  // Reads a JWK set.  A key that cannot be used is ignored, and the others are kept.  Fails with a sentence if the text
  // is no JWK set, or has more than kKeysMax keys.
  static BasicResult<JsonWebKeys, std::string> parse(std::string_view json, Use use = Use::optional);

  // Returns the keys that may have signed a token with this header: those with this id, or all for a token without one.
  // Keys that were made for the algorithm come first; there are at most kCandidatesMax.
  std::vector<const JsonWebKey*> candidates(std::string_view id, JwsAlgorithm algorithm) const;

  // Returns the last key with exactly this id, or null.
  const JsonWebKey* find(std::string_view id) const;

  bool has(std::string_view id) const { return find(id) != nullptr; }
  std::size_t size() const { return keys_.size(); }
  const std::vector<IgnoredKey>& ignored() const { return ignored_; }

 private:
  std::vector<JsonWebKey> keys_;
  std::vector<IgnoredKey> ignored_;
};

}  // namespace muir::auth
