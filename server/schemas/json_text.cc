#include "server/schemas/json_text.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include <boost/json/basic_parser_impl.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_stack.hpp>
#include <fmt/format.h>

namespace muir::server {

namespace {

// A handler of Boost.JSON's parser, which gets the text in one piece.
struct ExactJsonHandler {
  using Text = boost::json::string_view;
  static constexpr std::size_t max_object_size = SIZE_MAX, max_array_size = SIZE_MAX, max_key_size = SIZE_MAX,
                               max_string_size = SIZE_MAX;

  bool on_document_begin(Error&) { return true; }
  bool on_document_end(Error&) { return true; }
  bool on_object_begin(Error&) { return true; }
  bool on_array_begin(Error&) { return true; }
  bool on_comment_part(Text, Error&) { return true; }
  bool on_comment(Text, Error&) { return true; }
  bool on_number_part(Text, Error&) { return true; }
  bool on_key_part(Text text, std::size_t, Error&) { return stack.push_chars(text), true; }
  bool on_string_part(Text text, std::size_t, Error&) { return stack.push_chars(text), true; }
  bool on_key(Text text, std::size_t, Error&) { return stack.push_key(text), true; }
  bool on_string(Text text, std::size_t, Error&) { return stack.push_string(text), count(); }
  bool on_object_end(std::size_t size, Error&) { return stack.push_object(size), count(); }
  bool on_array_end(std::size_t size, Error&) { return stack.push_array(size), count(); }
  bool on_int64(std::int64_t number, Text, Error&) { return stack.push_int64(number), count(); }
  bool on_uint64(std::uint64_t number, Text, Error&) { return stack.push_uint64(number), count(); }
  bool on_bool(bool truth, Error&) { return stack.push_bool(truth), count(); }
  bool on_null(Error&) { return stack.push_null(), count(); }
  bool on_double(double number, Text text, Error&) {
    std::from_chars(text.begin(), text.end(), number);
    if (!std::isfinite(number)) reject_schema("a number in its JSON is too large");
    return stack.push_double(number), count();
  }

  bool count() {
    if (--values_left == 0) reject_schema("its JSON is too large");
    return true;
  }

  unsigned char buffer[2048];
  boost::json::value_stack stack{{}, buffer, sizeof buffer};
  std::size_t values_left = 1'000'000;
};

void append_json(const boost::json::value& value, JsonOrder order, std::string& out) {
  if (const auto* const object = value.if_object()) {
    std::vector<std::pair<std::string_view, const boost::json::value*>> members;
    for (const auto& member : *object) members.emplace_back(member.key(), &member.value());
    if (order != JsonOrder::as_given) std::ranges::sort(members);
    out += '{';
    for (const auto& [key, member] : members) {
      out.append(out.ends_with('{') ? "" : ",").append(boost::json::serialize(boost::json::string_view(key))) += ':';
      append_json(*member, order, out);
    }
    out += '}';
  } else if (const auto* const array = value.if_array()) {
    out += '[';
    for (const auto& element : *array) append_json(element, order, out.append(out.ends_with('[') ? "" : ","));
    out += ']';
  } else if (value.is_double()) {
    const std::string digits = fmt::to_string(value.get_double());
    out += digits;
    if (order != JsonOrder::comparable && digits.find_first_of(".e") == std::string::npos) out += ".0";
  } else {
    out += boost::json::serialize(value);
  }
}

template <class Number>
std::optional<long double> whole_text_as(std::string_view text) {
  Number number{};
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(static_cast<long double>(number)) : std::nullopt;
}

}  // namespace

boost::json::value read_json_text(std::string_view text, const boost::json::storage_ptr& memory, bool allows_comments) {
  if (text.size() > kDecodedBytesMax) reject_schema("its JSON is too large");
  boost::json::parse_options options;
  options.max_depth = kSchemaDepthMax;
  options.allow_comments = allows_comments;
  boost::json::basic_parser<ExactJsonHandler> parser(options);
  parser.handler().stack.reset(memory);
  Error error;
  const std::size_t used = parser.write_some(false, text.empty() ? "" : text.data(), text.size(), error);
  if (error || used < text.size())
    reject_schema("failed to read its JSON near byte {}: {}", used, error ? error.message() : "extra data");
  return parser.handler().stack.release();
}

boost::json::value read_json_record(std::string_view text, const boost::json::storage_ptr& memory) {
  constexpr std::size_t kEscapeBytes = 6;
  const auto is_half = [text](std::size_t at, std::string_view second_digits) {
    const std::string_view escape = text.substr(at, kEscapeBytes);
    return escape.size() == kEscapeBytes && (escape.starts_with("\\ud") || escape.starts_with("\\uD")) &&
           second_digits.find(escape[3]) != std::string_view::npos &&
           escape.find_first_not_of("0123456789abcdefABCDEF", 4) == std::string_view::npos;
  };
  std::string whole;
  for (std::size_t at = text.find('\\'); at != std::string_view::npos; at = text.find('\\', at + 2)) {
    if (is_half(at, "89abAB") && is_half(at + kEscapeBytes, "cdefCDEF")) {
      at += kEscapeBytes;
    } else if (is_half(at, "89abcdefABCDEF")) {
      if (whole.empty()) whole = text;
      whole.replace(at, kEscapeBytes, "\\ufffd");
    }
  }
  return read_json_text(whole.empty() ? text : std::string_view(whole), memory);
}

std::string print_json(const boost::json::value& value, JsonOrder order) {
  std::string out;
  append_json(value, order, out);
  return out;
}

std::string without_json_spaces(std::string_view text) {
  std::string out;
  bool is_in_string = false, is_escaped = false;
  for (const char c : text) {
    if (c == '"' && !is_escaped) is_in_string = !is_in_string;
    is_escaped = c == '\\' && !is_escaped;
    if (is_in_string || static_cast<unsigned char>(c) > ' ') out += c;
  }
  return out;
}

std::string canonical_json(std::string_view text) {
  const std::string compact = without_json_spaces(text);
  std::string out;
  for (std::size_t start = 0, end = 0; start < compact.size(); start = ++end) {
    if (compact[start] == '"')
      for (++end; end < compact.size() && compact[end] != '"'; ++end) end += compact[end] == '\\' ? 1 : 0;
    const std::string_view token = std::string_view(compact).substr(start, end + 1 - start);
    out += token.find('\\') == std::string_view::npos ? std::string(token) : print_json(read_json_text(token));
  }
  return out;
}

std::optional<long double> json_number(const boost::json::value& value) {
  if (value.is_int64()) return static_cast<long double>(value.get_int64());
  if (value.is_uint64()) return static_cast<long double>(value.get_uint64());
  if (value.is_double()) return value.get_double();
  if (!value.is_string()) return std::nullopt;
  if (const auto number = whole_text_as<std::int64_t>(value.get_string())) return number;
  if (const auto number = whole_text_as<std::uint64_t>(value.get_string())) return number;
  return whole_text_as<double>(value.get_string());
}

std::optional<std::uint64_t> json_integer(const boost::json::value& value, std::int64_t min, std::uint64_t max) {
  const auto number = json_number(value);
  if (!number || *number != std::floor(*number) || *number < static_cast<long double>(min) ||
      *number > static_cast<long double>(max))
    return std::nullopt;
  return *number < 0 ? static_cast<std::uint64_t>(static_cast<std::int64_t>(*number))
                     : static_cast<std::uint64_t>(*number);
}

}  // namespace muir::server
