#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include <fmt/format.h>

namespace muir {

// Quotes a word for bash and zsh.  The result is printable ASCII, so a terminal shows all that the shell would read.
inline std::string shell_quoted(std::string_view text) {
  const auto is_printable = [](char letter) { return ' ' <= letter && letter <= '~'; };
  const bool has_codes = !std::ranges::all_of(text, is_printable);
  std::string quoted = has_codes ? "$'" : "'";
  for (const char letter : text) {
    if (has_codes && (!is_printable(letter) || letter == '\'' || letter == '\\')) {
      quoted += fmt::format("\\x{:02x}", static_cast<unsigned char>(letter));
    } else {
      quoted += letter == '\'' ? std::string("'\\''") : std::string(1, letter);
    }
  }
  return quoted + "'";
}

}  // namespace muir
