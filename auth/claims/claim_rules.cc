#include "auth/claims/claim_rules.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <boost/json/serialize.hpp>

#include "auth/claims/claim_values.h"
#include "auth/sasl/jwt.h"
#include "wire/base/text.h"
#include "wire/codec/json_members.h"

namespace muir::auth {
namespace {

namespace json = boost::json;
using Texts = std::vector<std::string>;

std::optional<std::string> member_text(const json::value& claims, std::string_view name) {
  const json::value* const value = json_members::find(claims, name);
  return value == nullptr ? std::nullopt : std::optional(claim_text(*value));
}

// Returns 0 unless the claim is a time.
std::int64_t member_time_ms(const json::value& claims, std::string_view name) {
  constexpr long double kSecondsMax = 9e15;  // In milliseconds it fits 64 bits.
  const json::value* const value = json_members::find(claims, name);
  const long double seconds = value == nullptr ? 0 : claim_number(*value).value_or(0);
  return std::abs(seconds) < kSecondsMax ? static_cast<std::int64_t>(seconds) * 1000 : 0;
}

Texts split_claim(std::string_view text, char delimiter) {
  Texts parts;
  text = text.substr(0, text.find_last_not_of(delimiter) + 1);
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find(delimiter, begin), text.size());
    parts.emplace_back(trim(text.substr(begin, end - begin)));
    begin = end + 1;
  }
  return parts;
}

// Returns the parts of a string or the elements of an array, and nothing for another type.
std::optional<Texts> texts_of(const json::value* value, char delimiter) {
  if (value == nullptr) return Texts();
  if (value->is_string()) return split_claim(value->get_string(), delimiter);
  if (!value->is_array()) return std::nullopt;
  Texts texts;
  for (const json::value& each : value->get_array())
    texts.push_back(each.is_structured() ? json::serialize(each) : claim_text(each));
  return texts;
}

// Sorts too.  Returns whether there were any.
bool remove_duplicates(Texts& texts) {
  std::ranges::sort(texts);
  const std::size_t before = texts.size();
  texts.erase(std::unique(texts.begin(), texts.end()), texts.end());
  return texts.size() < before;
}

// Returns an empty name if the claim is missing, and nothing if its query fails.
std::optional<std::string> name_by(const ClaimRules::UserClaim& claim, const json::value& claims) {
  std::string name;
  if (claim.query) {
    const auto found = select_claim(claims, *claim.query);
    if (!found) return std::nullopt;
    if (!found->is_null()) name = trim(claim_text(*found));
  } else if (claim.is_set()) {
    name = member_text(claims, claim.name).value_or("");
  }
  return name.empty() ? name : claim.prefix.value_or("") + name;
}

std::optional<std::string> configured_name(const json::value& claims, const ClaimRules& rules) {
  auto name = name_by(rules.user, claims);
  if (name == "" && rules.user.is_set()) return name_by(rules.fallback_user, claims);
  return name;
}

// The subject counts only if no option about names is set.
std::string principal_name(const json::value& claims, const ClaimRules& rules) {
  const bool is_configured =
      rules.user.is_set() || rules.user.prefix || rules.fallback_user.is_set() || rules.fallback_user.prefix;
  return (is_configured ? configured_name(claims, rules) : member_text(claims, "sub")).value_or("");
}

std::optional<Texts> groups_of(const json::value& claims, const json::value* user_info, const ClaimRules& rules) {
  if (!rules.groups) return Texts();
  const auto found = select_claim(claims, *rules.groups);
  if (!found) return std::nullopt;
  if (found->is_null()) return user_info == nullptr ? Texts() : groups_of(*user_info, nullptr, rules);
  auto groups = texts_of(&*found, ',');
  if (!groups) return std::nullopt;
  for (std::string& group : *groups) group = std::string(trim(group));
  std::erase(*groups, "");
  remove_duplicates(*groups);
  return groups;
}

bool is_active(const json::value& response) {
  const json::value* const active = json_members::find(response, "active");
  return active != nullptr && active->is_bool() && active->get_bool();
}

ClaimVerdict judge(const json::value& claims, const json::value* user_info, std::optional<Texts> scopes,
                   const ClaimRules& rules, std::int64_t now_ms) {
  AccessToken token;
  token.expires_at_ms = member_time_ms(claims, "exp");
  token.issued_at_ms = member_time_ms(claims, "iat");
  if (token.expires_at_ms == 0) return std::string("the token has no exp");
  if (now_ms > token.expires_at_ms) return std::string("the token has expired");
  if (rules.issuer && member_text(claims, "iss") != rules.issuer)
    return std::string("the token's iss is not oauth.valid.issuer.uri");
  const Texts audiences = texts_of(json_members::find(claims, "aud"), ' ').value_or(Texts());
  if (rules.audience && std::ranges::count(audiences, *rules.audience) == 0)
    return std::string("the token's aud does not contain oauth.client.id");
  if (rules.custom_check && !satisfies(claims, *rules.custom_check))
    return std::string("the token does not pass oauth.custom.claim.check");
  if (user_info != nullptr) token.principal_name = principal_name(*user_info, rules);
  if (token.principal_name.empty()) token.principal_name = principal_name(claims, rules);
  if (token.principal_name.empty()) return std::string("the token names no user: see oauth.username.claim");
  auto groups = groups_of(claims, user_info, rules);
  if (!groups) return std::string("oauth.groups.claim selects neither a string nor an array");
  if (!scopes || remove_duplicates(*scopes)) return std::string("the token's scope is not a list of distinct names");
  token.groups = std::move(*groups);
  token.scopes = std::move(*scopes);
  return token;
}

}  // namespace

ClaimVerdict judge_jwt_claims(const json::value& claims, const ClaimRules& rules, std::int64_t now_ms) {
  const auto type = member_text(claims, json_members::find(claims, "typ") != nullptr ? "typ" : "token_type");
  if (rules.needs_bearer_type && type != "Bearer")
    return std::string("the token's typ is not Bearer: see oauth.check.access.token.type");
  return judge(claims, nullptr, split_claim(member_text(claims, "scope").value_or(""), ' '), rules, now_ms);
}

bool needs_user_info(const json::value& response, const ClaimRules& rules) {
  return is_active(response) && configured_name(response, rules) == "";
}

ClaimVerdict judge_introspection(const json::value& response, const json::value* user_info, const ClaimRules& rules,
                                 std::int64_t now_ms) {
  if (!is_active(response)) return std::string("the token is not active");
  if (rules.token_type && member_text(response, "token_type") != rules.token_type)
    return std::string("the token's token_type is not oauth.valid.token.type");
  return judge(response, user_info, texts_of(json_members::find(response, "scope"), ' '), rules, now_ms);
}

}  // namespace muir::auth
