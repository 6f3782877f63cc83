#include "server/schemas/proto_lexer.h"

#include <algorithm>
#include <cctype>
#include <charconv>

#include "wire/base/java_integer.h"
#include "wire/base/text.h"
#include "wire/codec/utf8.h"

namespace muir::server {

namespace {

bool is_word_letter(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }
bool begins_with_digit(std::string_view text) { return !text.empty() && text[0] >= '0' && text[0] <= '9'; }

std::size_t word_size(std::string_view text) {
  const bool is_number = begins_with_digit(text.substr(text.starts_with('.') ? 1 : 0));
  std::size_t size = 0;
  for (; size < text.size(); ++size) {
    const bool is_exponent_sign =
        size > 0 && (text[size] == '-' || text[size] == '+') && (text[size - 1] | 0x20) == 'e';
    if (!is_word_letter(text[size]) && !(is_number && (text[size] == '.' || is_exponent_sign))) break;
  }
  return size;
}

// `rest` follows a backslash.  Returns false for an unknown escape.
bool take_escape(std::string_view& rest, std::string& out) {
  const char kind = rest.front();
  if (!begins_with_digit(rest)) rest.remove_prefix(1);
  if (const std::size_t at = std::string_view("abfnrtv\\'\"?").find(kind); at != std::string_view::npos) {
    out += "\a\b\f\n\r\t\v\\'\"?"[at];
    return true;
  }
  const bool is_octal = kind >= '0' && kind <= '7', is_unicode = kind == 'u' || kind == 'U';
  const std::string_view digits = rest.substr(0, is_octal               ? 3
                                                 : kind == 'u'          ? 4
                                                 : kind == 'U'          ? 8
                                                 : (kind | 0x20) == 'x' ? 2
                                                                        : 0);
  std::uint32_t code = 0;
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), code, is_octal ? 8 : 16);
  rest = {end, rest.end()};
  if (is_unicode)
    append_utf8(out, code);
  else
    out += static_cast<char>(code);
  return error == std::errc();
}

}  // namespace

ProtoLexer::ProtoLexer(std::string_view text)
    : text_(text), rest_(text.substr(text.starts_with("\xef\xbb\xbf") ? 3 : 0)) {
  advance();
}

void ProtoLexer::fail(std::string_view expected) const {
  reject_schema("line {}: expected {}", 1 + std::count(text_.begin(), rest_.begin(), '\n'), expected);
}

void ProtoLexer::advance() {
  for (rest_ = trim(rest_); rest_.starts_with("//") || rest_.starts_with("/*"); rest_ = trim(rest_)) {
    const std::string_view mark = rest_[1] == '/' ? "\n" : "*/";
    const std::size_t end = rest_.find(mark, 2);
    if (end == std::string_view::npos && rest_[1] == '*') fail("the end of the comment");
    rest_.remove_prefix(end == std::string_view::npos ? rest_.size() : end + mark.size());
  }
  std::size_t size = std::max<std::size_t>(word_size(rest_), 1);
  if (rest_.starts_with('"') || rest_.starts_with('\'')) {
    while (size < rest_.size() && rest_[size] != rest_[0] && rest_[size] != '\n') size += rest_[size] == '\\' ? 2 : 1;
    if (size >= rest_.size() || rest_[size] == '\n') fail("the end of the string");
    ++size;
  }
  token_ = rest_.substr(0, size);
  rest_.remove_prefix(token_.size());
}

bool ProtoLexer::is_followed_by(std::string_view token) const {
  ProtoLexer ahead = *this;
  ahead.advance();
  return ahead.token_ == token;
}

std::string_view ProtoLexer::take() {
  const std::string_view token = token_;
  if (token.empty()) fail("more text");
  advance();
  return token;
}

bool ProtoLexer::accept(std::string_view token) { return token_ == token && !take().empty(); }

void ProtoLexer::expect(std::string_view token) {
  if (!accept(token)) fail(token);
}

std::string ProtoLexer::identifier() {
  if (!is_identifier(token_)) fail("a name");
  return std::string(take());
}

std::string ProtoLexer::dotted_name() {
  std::string name = accept(".") ? "." : "";
  for (name += identifier(); accept("."); name += identifier()) name += '.';
  if (name.size() > kSchemaNameBytesMax) fail("a shorter name");
  return name;
}

std::string ProtoLexer::word() {
  const std::string sign = accept("-") ? "-" : "";
  if (word_size(token_) == 0) fail("a value");
  return sign + in_decimal(take());
}

std::int32_t ProtoLexer::integer() {
  const auto number = parse_java_integer<std::int32_t>(word());
  if (!number) fail("an integer of 32 bits");
  return *number;
}

std::string ProtoLexer::string() {
  if (!is_at_string()) fail("a string");
  std::string out;
  for (; is_at_string(); advance()) {
    for (std::string_view rest = token_.substr(1, token_.size() - 2); !rest.empty();) {
      const char c = rest.front();
      rest.remove_prefix(1);
      if (c != '\\')
        out += c;
      else if (!take_escape(rest, out))
        fail("a valid escape");
    }
  }
  return out;
}

std::string ProtoLexer::option_value() {
  if (token_ != "{") return is_at_string() ? proto_literal(string()) : word();
  std::string text;
  int open = 0;
  do {
    open += token_ == "{" ? 1 : token_ == "}" ? -1 : 0;
    if (!wire::is_ascii(token_.substr(0, 1))) fail("a value");
    if (!text.empty() && token_ != ":" && token_ != ",") text += ' ';
    text += is_at_string() ? proto_literal(string()) : token_ == "-" ? word() : std::string(take());
  } while (open > 0);
  return text;
}

std::string proto_literal(std::string_view bytes, bool keeps_utf8) {
  keeps_utf8 = keeps_utf8 && wire::is_valid_utf8(bytes);
  std::string out = "\"";
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (const std::size_t at = std::string_view("\"\\\n\r\t").find(c); at != std::string_view::npos)
      out += {'\\', "\"\\nrt"[at]};
    else if (byte < ' ' || byte == 0x7f || (byte > 0x7f && !keeps_utf8))
      out += fmt::format("\\{:03o}", byte);
    else
      out += c;
  }
  return out + '"';
}

std::string in_decimal(std::string_view word) {
  if (word.size() < 2 || word[0] != '0') return std::string(word);
  const bool is_hex = (word[1] | 0x20) == 'x';
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(word.begin() + (is_hex ? 2 : 1), word.end(), number, is_hex ? 16 : 8);
  return error == std::errc() && end == word.end() ? std::to_string(number) : std::string(word);
}

}  // namespace muir::server
