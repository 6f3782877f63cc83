#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

namespace muir {

// Removes spaces and control characters at both ends, as Java's trim does.
constexpr std::string_view trim(std::string_view text) {
  while (!text.empty() && static_cast<unsigned char>(text.front()) <= ' ') text.remove_prefix(1);
  while (!text.empty() && static_cast<unsigned char>(text.back()) <= ' ') text.remove_suffix(1);
  return text;
}

// Ignores the case of ASCII letters only.
constexpr bool equals_ignoring_case(std::string_view a, std::string_view b) {
  const auto lower = [](char letter) { return 'A' <= letter && letter <= 'Z' ? letter + ('a' - 'A') : letter; };
  return std::ranges::equal(a, b, {}, lower, lower);
}

inline std::string with_backslash_before(std::string_view letters, std::string_view text) {
  std::string escaped;
  for (const char letter : text) {
    if (letters.find(letter) != std::string_view::npos) escaped += '\\';
    escaped += letter;
  }
  return escaped;
}

inline void append_utf8(std::string& out, std::uint32_t code_point) {
  const auto put = [&](std::uint32_t byte) { out += static_cast<char>(byte); };
  if (code_point < 0x80) return put(code_point);
  if (code_point < 0x800) return put(0xc0 | code_point >> 6), put(0x80 | (code_point & 0x3f));
  if (code_point < 0x10000)
    return put(0xe0 | code_point >> 12), put(0x80 | (code_point >> 6 & 0x3f)), put(0x80 | (code_point & 0x3f));
  put(0xf0 | code_point >> 18), put(0x80 | (code_point >> 12 & 0x3f));
  put(0x80 | (code_point >> 6 & 0x3f)), put(0x80 | (code_point & 0x3f));
}

// Returns "" if the variable is not set.
inline std::string environment_variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace muir
