#include "wire/base/java_properties.h"

#include <charconv>
#include <optional>

#include "wire/base/text.h"

namespace muir {
namespace {

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\f'; }

std::string_view skip_blanks(std::string_view text) {
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  return text;
}

// Cuts a text into lines at \n, \r or \r\n.
class Lines {
 public:
  explicit Lines(std::string_view text) : rest_(text) {}
  bool done() const { return rest_.empty(); }
  int number() const { return number_; }  // Counts the lines that next() has returned.

  std::string_view next() {
    const auto end = rest_.find_first_of("\r\n");
    const std::string_view line = rest_.substr(0, end);
    ++number_;
    if (end == std::string_view::npos) return rest_ = {}, line;
    const bool crlf = rest_[end] == '\r' && end + 1 < rest_.size() && rest_[end + 1] == '\n';
    rest_.remove_prefix(end + (crlf ? 2 : 1));
    return line;
  }

 private:
  std::string_view rest_;
  int number_ = 0;
};

bool ends_in_continuation(std::string_view line) {
  std::size_t backslashes = 0;
  while (backslashes < line.size() && line[line.size() - 1 - backslashes] == '\\') ++backslashes;
  return backslashes % 2 == 1;
}

// One logical line: comments and empty lines skipped, continuations joined.  Sets `number` to its first line.
std::optional<std::string> next_logical_line(Lines& lines, int& number) {
  while (!lines.done()) {
    std::string_view line = skip_blanks(lines.next());
    if (line.empty() || line.front() == '#' || line.front() == '!') continue;
    number = lines.number();
    std::string logical(line);
    while (ends_in_continuation(logical)) {
      logical.pop_back();
      if (lines.done()) break;
      logical += skip_blanks(lines.next());
    }
    return logical;
  }
  return std::nullopt;
}

std::optional<std::uint32_t> parse_hex4(std::string_view text) {
  std::uint32_t unit = 0;
  const bool is_valid =
      text.size() >= 4 && std::from_chars(text.begin(), text.begin() + 4, unit, 16).ptr == text.begin() + 4;
  return is_valid ? std::optional(unit) : std::nullopt;
}

// Reads one \uXXXX at the front of `rest` (after the `u`), or a surrogate pair of two.  A half pair becomes U+FFFD.
bool append_unicode_escape(std::string& out, std::string_view& rest) {
  const auto unit = parse_hex4(rest);
  if (!unit) return false;
  rest.remove_prefix(4);
  if (*unit < 0xd800 || *unit > 0xdfff) return append_utf8(out, *unit), true;
  const auto low = rest.starts_with("\\u") ? parse_hex4(rest.substr(2)) : std::nullopt;
  if (*unit > 0xdbff || !low || *low < 0xdc00 || *low > 0xdfff) return append_utf8(out, 0xfffd), true;
  rest.remove_prefix(6);
  append_utf8(out, 0x10000 + ((*unit - 0xd800) << 10) + (*low - 0xdc00));
  return true;
}

// Replaces the escapes; nothing for a malformed \uXXXX.
std::optional<std::string> unescape(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const char c = text.front();
    text.remove_prefix(1);
    if (c != '\\' || text.empty()) {
      if (c != '\\') out += c;
      continue;
    }
    const char escaped = text.front();
    text.remove_prefix(1);
    switch (escaped) {
      case 't':
        out += '\t';
        break;
      case 'n':
        out += '\n';
        break;
      case 'r':
        out += '\r';
        break;
      case 'f':
        out += '\f';
        break;
      case 'u':
        if (!append_unicode_escape(out, text)) return std::nullopt;
        break;
      default:
        out += escaped;
    }
  }
  return out;
}

// Where the key ends: at the first `=`, `:` or blank that no backslash protects.
std::size_t key_length(std::string_view line) {
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\\') {
      ++i;
    } else if (line[i] == '=' || line[i] == ':' || is_blank(line[i])) {
      return i;
    }
  }
  return line.size();
}

std::string_view value_after_key(std::string_view rest) {
  rest = skip_blanks(rest);
  if (!rest.empty() && (rest.front() == '=' || rest.front() == ':')) rest = skip_blanks(rest.substr(1));
  return rest;
}

}  // namespace

BasicResult<std::vector<PropertyLine>, std::string> parse_java_properties(std::string_view text) {
  std::vector<PropertyLine> properties;
  int number = 0;
  Lines lines(text);
  while (const auto line = next_logical_line(lines, number)) {
    const std::size_t length = key_length(*line);
    auto key = unescape(std::string_view(*line).substr(0, length));
    auto value = unescape(value_after_key(std::string_view(*line).substr(length)));
    if (!key || !value) return "Malformed \\uxxxx encoding in line " + std::to_string(lines.number());
    properties.push_back({number, std::move(*key), std::move(*value)});
  }
  return properties;
}

}  // namespace muir
