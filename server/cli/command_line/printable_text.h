#pragma once

#include <string>
#include <string_view>

namespace muir::server {

// Returns `text` with \uXXXX in place of each character that controls a terminal or the direction of text, and with
// U+FFFD in place of what is not UTF-8.  JSON without line breaks keeps its meaning.
std::string escape_controls(std::string_view text);

// Writes "SOURCE: TEXT" as a line to the standard error, with escapes for control characters.
void print_notice(std::string_view source, std::string_view text);

}  // namespace muir::server
