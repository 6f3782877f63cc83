#include "auth/sasl/jwt.h"

#include <algorithm>
#include <cmath>
#include <unordered_set>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include "wire/base/text.h"
#include "wire/codec/base64.h"
#include "wire/codec/json_members.h"

namespace muir::auth {
namespace {

namespace json = boost::json;

template <class T>
using OrReason = BasicResult<T, std::string>;

constexpr std::size_t kSignatureTextMax = 4 * 1024;

// header.payload.signature, each in base64url.
struct Jws {
  std::string_view header;
  std::string_view claims;
  std::string_view signature;
  std::string_view signed_text;
};

std::optional<json::object> object_of(std::string_view part) {
  json::value value = json_members::parse_or_null(as_text(wire::from_base64url(part)));
  if (!value.is_object()) return std::nullopt;
  return std::move(value.get_object());
}

std::optional<Jws> split_token(std::string_view token) {
  const auto first = token.find('.');
  const auto second = first == std::string_view::npos ? first : token.find('.', first + 1);
  if (second == std::string_view::npos || token.find('.', second + 1) != std::string_view::npos) return std::nullopt;
  return Jws{token.substr(0, first), token.substr(first + 1, second - first - 1), token.substr(second + 1),
             token.substr(0, second)};
}

std::optional<json::object> header_of(std::string_view part) {
  return part.size() > kJwtHeaderBytesMax ? std::nullopt : object_of(part);
}

// Seconds since 1970, perhaps with a fraction, in milliseconds.
std::optional<std::int64_t> time_of(const json::object& claims, std::string_view name) {
  const json::value* value = claims.if_contains(name);
  if (value == nullptr || !value->is_number()) return std::nullopt;
  const double seconds = value->to_number<double>();
  constexpr double kSecondsMax = 9e15;  // In milliseconds it fits 64 bits.
  if (!(std::abs(seconds) < kSecondsMax)) return std::nullopt;
  return static_cast<std::int64_t>(seconds * 1000);
}

// Returns nothing if the signature cannot be verified with any key.
std::optional<JwsAlgorithm> algorithm_of(const Jws& jws, const json::object& header) {
  // An extension that one must understand (RFC 7515, section 4.1.11), and we know none.
  if (header.contains("crit") || jws.signature.size() > kSignatureTextMax) return std::nullopt;
  return parse_jws_algorithm(json_members::text(header, "alg"));
}

bool is_signed(const Jws& jws, const json::object& header, const JsonWebKeys& keys) {
  const auto algorithm = algorithm_of(jws, header);
  if (!algorithm) return false;
  const OwnedBytes signature = wire::from_base64url(jws.signature);
  for (const JsonWebKey* key : keys.candidates(json_members::text(header, "kid"), *algorithm))
    if (key->verifies(*algorithm, as_bytes(jws.signed_text), signature)) return true;
  return false;
}

// Returns whether the claim is this text, or an array that has it.
bool has_claim(const json::object& claims, std::string_view name, std::string_view wanted) {
  const json::value* claim = claims.if_contains(name);
  if (claim == nullptr) return false;
  const auto is_wanted = [&](const json::value& value) {
    return value.is_string() && std::string_view(value.get_string()) == wanted;
  };
  const json::array* several = claim->if_array();
  return several == nullptr ? is_wanted(*claim) : std::ranges::any_of(*several, is_wanted);
}

bool is_for_us(const json::object& claims, const JwtRules& rules) {
  if (rules.audiences.empty()) return rules.any_audience || !claims.contains("aud");
  const auto is_named = [&](const std::string& ours) { return has_claim(claims, rules.audience_claim, ours); };
  return std::ranges::any_of(rules.audiences, is_named);
}

// Returns false for an array that has anything but distinct texts.  Keycloak writes an empty text if there is no scope.
bool has_valid_scope(const json::object& claims, const JwtRules& rules) {
  const json::value* scope = claims.if_contains(rules.scope_claim);
  if (scope == nullptr || !scope->is_array()) return true;
  std::unordered_set<std::string_view> seen;
  return std::ranges::all_of(scope->get_array(), [&](const json::value& value) {
    return value.is_string() && seen.insert(trim(value.get_string())).second;
  });
}

OrReason<JwtClaims> check_claims(const json::object& claims, const JwtRules& rules, std::int64_t now_ms) {
  const std::int64_t skew_ms = std::chrono::milliseconds(rules.clock_skew).count();
  const auto expires = time_of(claims, "exp"), issued = time_of(claims, "iat"), begins = time_of(claims, "nbf");
  if (!expires || !issued) return std::string("the token has no exp or no iat");
  if (*issued < 0 || *expires < *issued) return std::string("the token expires before it is issued");
  if (now_ms - skew_ms >= *expires) return std::string("the token has expired");
  if (claims.contains("nbf") && (!begins || now_ms + skew_ms < *begins))
    return std::string("the token is not valid yet");
  if (rules.issuer && json_members::text(claims, "iss") != *rules.issuer)
    return std::string("the token is from another issuer");
  if (!is_for_us(claims, rules)) return std::string("the token is for another audience");
  if (rules.expected_claim && !has_claim(claims, rules.expected_claim->first, rules.expected_claim->second))
    return std::string("the token lacks the expected claim");
  if (!has_valid_scope(claims, rules)) return std::string("the token's scope cannot be read");
  const std::string_view subject = trim(json_members::text(claims, rules.subject_claim));
  if (subject.empty()) return std::string("the token has no subject");
  return JwtClaims{*expires, std::string(subject)};
}

}  // namespace

OrReason<JwtClaims> verify_jwt(std::string_view token, const JsonWebKeys& keys, const JwtRules& rules,
                               std::int64_t now_ms) {
  const auto jws = split_token(token);
  if (!jws) return std::string("the token does not have three parts");
  const auto header = header_of(jws->header);
  if (!header) return std::string("the token's header cannot be read");
  if (!is_signed(*jws, *header, keys)) return std::string("the token is not signed with a known key of the issuer");
  const auto claims = object_of(jws->claims);
  if (!claims) return std::string("the token's claims cannot be read");
  return check_claims(*claims, rules, now_ms);
}

std::optional<OwnedBytes> signed_payload(std::string_view token, const JsonWebKey& key) {
  const auto jws = split_token(token);
  const auto header = jws ? header_of(jws->header) : std::nullopt;
  const auto algorithm = header ? algorithm_of(*jws, *header) : std::nullopt;
  if (!algorithm || !key.fits(*algorithm)) return std::nullopt;
  if (!key.verifies(*algorithm, as_bytes(jws->signed_text), wire::from_base64url(jws->signature))) return std::nullopt;
  return wire::from_base64url(jws->claims);
}

std::string jwt_key_id(std::string_view token) {
  const auto header = header_of(token.substr(0, token.find('.')));
  return header ? std::string(json_members::text(*header, "kid")) : std::string();
}

}  // namespace muir::auth
