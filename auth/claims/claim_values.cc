#include "auth/claims/claim_values.h"

#include <cstdint>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "wire/base/java_integer.h"
#include "wire/codec/json_members.h"

namespace muir::auth {
namespace {

namespace json = boost::json;

// Consumes the escapes of the form \uXXXX at the beginning of `text`, which may be surrogate pairs.
json::value take_unicode_escapes(std::string_view& text) {
  constexpr std::size_t kEscapeBytes = 6;
  std::size_t size = 0;
  while (size < text.size() && text.substr(size).starts_with("\\u")) size += kEscapeBytes;
  const std::string_view escapes = text.substr(0, size);
  text.remove_prefix(escapes.size());
  return json_members::parse_or_null(fmt::format("\"{}\"", escapes));
}

}  // namespace

std::optional<json::value> parse_claims(std::string_view text) {
  json::value value = json_members::parse_or_null(text);
  if (!value.is_object()) return std::nullopt;
  return value;
}

std::string claim_text(const json::value& value) {
  if (value.is_string()) return std::string(std::string_view(value.get_string()));
  if (value.is_structured()) return {};
  if (!value.is_double()) return json::serialize(value);
  std::string text = fmt::format("{}", value.get_double());
  if (text.find_first_of(".e") == std::string::npos) text += ".0";
  return text;
}

std::optional<long double> claim_number(const json::value& value) {
  if (value.is_int64()) return static_cast<long double>(value.get_int64());
  if (value.is_uint64()) return static_cast<long double>(value.get_uint64());
  if (value.is_double()) return value.get_double();
  if (!value.is_string()) return std::nullopt;
  const json::string& text = value.get_string();
  if (text.find_first_not_of("0123456789+-.eE") != json::string::npos) return std::nullopt;
  if (const auto integer = parse_number<std::int64_t>(text)) return static_cast<long double>(*integer);
  return claim_number(json_members::parse_or_null(text));
}

bool are_equal_claims(const json::value& left, const json::value& right) {
  if (left.is_number()) return claim_number(left) == claim_number(right);
  if (left.is_string() && right.is_number()) return std::string_view(left.get_string()) == claim_text(right);
  return left == right;
}

std::partial_ordering compare_claims(const json::value& left, const json::value& right) {
  if (left.is_number() && right.is_number()) return *claim_number(left) <=> *claim_number(right);
  if (!left.is_string() || !right.is_string()) return std::partial_ordering::unordered;
  return std::string_view(left.get_string()) <=> std::string_view(right.get_string());
}

std::optional<std::string> unescape_claim(std::string_view text) {
  constexpr std::string_view kLetters = "bfnrt", kControls = "\b\f\n\r\t";
  std::string plain;
  while (!text.empty()) {
    if (text.starts_with("\\u")) {
      const json::value characters = take_unicode_escapes(text);
      if (!characters.is_string()) return std::nullopt;
      plain += claim_text(characters);
    } else if (text.size() > 1 && text[0] == '\\') {
      const auto control = kLetters.find(text[1]);
      plain += control == std::string_view::npos ? text[1] : kControls[control];
      text.remove_prefix(2);
    } else {
      plain += text[0];
      text.remove_prefix(1);
    }
  }
  return plain;
}

}  // namespace muir::auth
