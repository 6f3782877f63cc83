#include "server/request/authorizers/forwarded_token.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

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
  boost::system::error_code error;
  const boost::json::value fields = boost::json::parse(text, error);
  if (error || !fields.is_object()) return nullptr;
  const boost::json::value* const value = fields.get_object().if_contains("t");
  const boost::json::value* const expiry = fields.get_object().if_contains("e");
  if (value == nullptr || !value->is_string() || expiry == nullptr || !expiry->is_int64()) return nullptr;
  auto token = std::make_shared<auth::AccessToken>();
  token->text = std::string_view(value->get_string());
  token->expires_at_ms = expiry->get_int64();
  return token;
}

}  // namespace muir::server
