#pragma once

#include <optional>
#include <string_view>
#include <utility>

namespace muir::server {

// Returns the text between the quotes that enclose the value of a setting, or nullopt if there are none.  Knows the
// typographic quotes of word processors too, also where their UTF-8 was read as ISO 8859-1.
inline std::optional<std::string_view> without_quotes(std::string_view value) {
  constexpr std::pair<std::string_view, std::string_view> kQuotes[] = {
      {"\"", "\""}, {"'", "'"}, {"\u201c", "\u201d"}, {"\xC3\xA2\xC2\x80\xC2\x9C", "\xC3\xA2\xC2\x80\xC2\x9D"}};
  for (const auto& [left, right] : kQuotes)
    if (value.size() >= left.size() + right.size() && value.starts_with(left) && value.ends_with(right))
      return value.substr(left.size(), value.size() - left.size() - right.size());
  return std::nullopt;
}

}  // namespace muir::server
