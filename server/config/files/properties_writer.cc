#include "server/config/files/properties_writer.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <iterator>

#include <fmt/format.h>

#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

// Takes the first letter off `text`, which is valid UTF-8.
std::uint32_t take_code_point(std::string_view& text) {
  const auto byte = [&text](std::size_t i) { return static_cast<std::uint32_t>(static_cast<unsigned char>(text[i])); };
  const auto length = static_cast<std::size_t>(std::max(1, std::countl_one(static_cast<unsigned char>(text.front()))));
  std::uint32_t code_point = length == 1 ? byte(0) : byte(0) & (0x7fU >> length);
  for (std::size_t i = 1; i < length; ++i) code_point = code_point << 6 | (byte(i) & 0x3f);
  text.remove_prefix(length);
  return code_point;
}

void append_unit(std::string& out, std::uint32_t unit) { fmt::format_to(std::back_inserter(out), "\\u{:04x}", unit); }

// `separators`: what a backslash has to keep from having its meaning.
void append_escaped(std::string& out, std::uint32_t code_point, std::string_view separators) {
  if (code_point >= 0x10000) {
    append_unit(out, 0xd800 + ((code_point - 0x10000) >> 10));
    append_unit(out, 0xdc00 + ((code_point - 0x10000) & 0x3ff));
  } else if (code_point < ' ' || code_point > '~') {
    append_unit(out, code_point);
  } else {
    const char letter = static_cast<char>(code_point);
    if (letter == '\\' || separators.find(letter) != std::string_view::npos) out += '\\';
    out += letter;
  }
}

std::string escape_key(std::string_view key) {
  const std::string valid = wire::replace_invalid_utf8(key);
  std::string out;
  for (std::string_view rest = valid; !rest.empty();) append_escaped(out, take_code_point(rest), " :=#!");
  return out;
}

}  // namespace

std::string escape_property_value(std::string_view value) {
  const std::string valid = wire::replace_invalid_utf8(value);
  std::string out;
  for (std::string_view rest = valid; !rest.empty();)
    append_escaped(out, take_code_point(rest), out.empty() ? " " : "");  // Blanks at the front are skipped.
  return out;
}

std::string write_properties(const ConfigMap& config) {
  std::string text;
  for (const auto& [key, value] : config) text += escape_key(key) + "=" + escape_property_value(value) + "\n";
  return text;
}

}  // namespace muir::server
