#include "server/cli/command_line/printable_text.h"

#include <cstdio>

#include <fmt/format.h>

#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

bool is_control(char32_t c) {
  return c < 0x20 || (c >= 0x7F && c <= 0x9F) || c == 0x61C || c == 0x200E || c == 0x200F ||
         (c >= 0x2028 && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069);
}

}  // namespace

std::string escape_controls(std::string_view text) {
  const std::string valid = wire::replace_invalid_utf8(text);
  std::string escaped;
  for (std::size_t at = 0; at < valid.size();) {
    const auto first = static_cast<unsigned char>(valid[at]);
    const std::size_t size = first < 0x80 ? 1 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
    char32_t code_point = size == 1 ? first : first & (0x7FU >> size);
    for (std::size_t i = 1; i < size; ++i)
      code_point = (code_point << 6) | (static_cast<unsigned char>(valid[at + i]) & 0x3FU);
    if (is_control(code_point))
      escaped += fmt::format("\\u{:04x}", static_cast<std::uint32_t>(code_point));
    else
      escaped.append(valid, at, size);
    at += size;
  }
  return escaped;
}

void print_notice(std::string_view source, std::string_view text) {
  std::fputs(fmt::format("{}: {}\n", source, escape_controls(text)).c_str(), stderr);
}

}  // namespace muir::server
