#include "server/transport/tokens/issued_token.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <utility>

#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "wire/codec/base64.h"
#include "wire/codec/json_members.h"

namespace muir::server {
namespace {

namespace json = boost::json;

constexpr double kLifetimeSecondsMax = 365.0 * 24 * 3600;
constexpr std::size_t kErrorCodeBytesMax = 64;

// Some issuers send numbers as text.
std::optional<double> number_field(const json::value& object, std::string_view name) {
  const json::value* value = json_members::find(object, name);
  if (value != nullptr && value->is_number()) return value->to_number<double>();
  const std::string_view text = json_members::text(object, name);
  std::int64_t number = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), number).ec != std::errc{}) return std::nullopt;
  return static_cast<double>(number);
}

std::chrono::seconds as_lifetime(double seconds) {
  if (std::isnan(seconds)) return {};  // Boost.JSON reads 0e999 as NaN.
  return std::chrono::seconds(static_cast<std::int64_t>(std::clamp(seconds, 0.0, kLifetimeSecondsMax)));
}

std::optional<std::chrono::seconds> lifetime_of_jwt(std::string_view token, std::int64_t now_ms) {
  const auto first = token.find('.');
  const auto last = token.rfind('.');
  if (first == last) return std::nullopt;
  const OwnedBytes claims = wire::from_base64url(token.substr(first + 1, last - first - 1));
  const auto expiry = number_field(json_members::parse_or_null(as_text(claims)), "exp");
  if (!expiry) return std::nullopt;
  return as_lifetime(*expiry - (static_cast<double>(now_ms) / 1000));
}

bool is_token_character(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("-._~+/=").find(c) != std::string::npos;
}

}  // namespace

TokenResult parse_bearer_token(std::string_view text, std::int64_t now_ms) {
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  text = trim(text);
  if (text.empty()) return std::string("the token is empty");
  if (text.size() > kTokenResponseBytesMax) return fmt::format("the token has over {} bytes", kTokenResponseBytesMax);
  if (!std::ranges::all_of(text, is_token_character))
    return std::string("the token must be one line of ASCII, without blanks or quotes");
  return IssuedToken{std::string(text), lifetime_of_jwt(text, now_ms)};
}

TokenResult parse_token_response(unsigned status, std::string_view body, std::int64_t now_ms) {
  const json::value response = json_members::parse_or_null(body);
  if (status != 200 && status != 201) {
    // Only the code is shown: a description can repeat the secret.
    const std::string_view code = json_members::text(response, "error").substr(0, kErrorCodeBytesMax);
    const bool is_shown = !code.empty() && std::ranges::all_of(code, is_token_character);
    return fmt::format("the issuer responded with status {}{}", status, is_shown ? fmt::format(" ({})", code) : "");
  }
  std::string_view text = json_members::text(response, "access_token");
  if (text.empty()) text = json_members::text(response, "id_token");
  if (text.empty()) return std::string("the response of the issuer has no access_token");
  auto token = parse_bearer_token(text, now_ms);
  const auto expires_in = number_field(response, "expires_in");
  if (token && !token->lifetime && expires_in) token->lifetime = as_lifetime(*expires_in);
  return token;
}

std::chrono::milliseconds renewal_delay(std::chrono::seconds lifetime, const TokenRenewal& renewal, double chance) {
  using std::chrono::milliseconds;
  auto delay = duration_cast<milliseconds>(lifetime * (renewal.window_factor + (renewal.window_jitter * chance)));
  if (renewal.min_period + renewal.buffer <= lifetime)
    delay = std::clamp<milliseconds>(delay, renewal.min_period, lifetime - renewal.buffer);
  return std::max<milliseconds>(delay, std::chrono::seconds(1));
}

std::string bearer_message(std::string_view token, const ConfigMap& extensions) {
  std::string message = fmt::format("n,,\1auth=Bearer {}\1", token);
  for (const auto& [name, value] : extensions) message += fmt::format("{}={}\1", name, value);
  return message + '\1';
}

}  // namespace muir::server
