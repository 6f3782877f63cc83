#include "server/request/authorizers/forwarded_token.h"

#include <boost/json/serialize.hpp>

#include "wire/codec/json_members.h"

namespace muir::server {

// The Java reader also requires fields for the claims and a session id, which its authorizer does not use.
std::string encode_forwarded_token(const auth::AccessToken& token, std::string_view user) {
  boost::json::object fields{
      {"n", user},    {"t", token.text}, {"e", token.expires_at_ms}, {"st", token.issued_at_ms}, {"j", nullptr},
      {"p", nullptr}, {"si", 0}};
  if (!token.groups.empty()) fields["g"] = boost::json::array(token.groups.begin(), token.groups.end());
  if (!token.scopes.empty()) fields["sc"] = boost::json::array(token.scopes.begin(), token.scopes.end());
  return boost::json::serialize(fields);
}

std::shared_ptr<const auth::AccessToken> decode_forwarded_token(std::string_view text) {
  constexpr std::size_t kBytesMax = 2 << 20;
  if (text.size() > kBytesMax) return nullptr;
  const boost::json::value fields = json_members::parse_or_null(text);
  const boost::json::value* const value = json_members::find(fields, "t");
  const auto expiry = json_members::integer(fields, "e");
  if (value == nullptr || !value->is_string() || !expiry) return nullptr;
  auto token = std::make_shared<auth::AccessToken>();
  token->text = std::string_view(value->get_string());
  token->expires_at_ms = *expiry;
  return token;
}

}  // namespace muir::server
