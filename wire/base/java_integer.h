#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace muir {

// Reads a decimal number that fills `text` and fits the type.  It accepts no plus sign.
template <class Number>
std::optional<Number> parse_number(std::string_view text) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

template <class Int>
std::optional<Int> parse_non_negative(std::string_view text) {
  const auto number = parse_number<Int>(text);
  return number >= 0 ? number : std::nullopt;
}

// Reads a number as Java's parseInt does: an optional sign and ASCII digits, nothing else.
template <class Int>
std::optional<Int> parse_java_integer(std::string_view text) {
  return parse_number<Int>(text.starts_with('+') && !text.starts_with("+-") ? text.substr(1) : text);
}

// These overflow as Java's long does.
constexpr std::int64_t wrapping_add(std::int64_t a, std::int64_t b) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(a) + static_cast<std::uint64_t>(b));
}
constexpr std::int64_t wrapping_subtract(std::int64_t a, std::int64_t b) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(a) - static_cast<std::uint64_t>(b));
}

}  // namespace muir
