#pragma once

#include <charconv>
#include <optional>
#include <string_view>

namespace muir {

// Reads a number as Java's parseInt does: an optional sign and ASCII digits, nothing else.
template <class Int>
std::optional<Int> parse_java_integer(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  Int number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return number;
}

}  // namespace muir
