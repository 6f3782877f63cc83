#pragma once

#include <string>
#include <string_view>

namespace muir::server {

// The end of the invalid pattern that to_stored_pattern() returns for one that would be too much work.
inline constexpr std::string_view kPatternTooCostly = "too many repetitions or Unicode characters";

// Returns a regular expression that matches a stored name if the name has `prefix` and `pattern` matches all of the
// rest.  If `pattern` is not valid in RE2's syntax, the result is not valid either.
// Three unusual forms may match other names than they do alone, but never one without the prefix: `^` after other
// text, `\b` or `\B` at the beginning, and a range of characters that ends with `[` before a colon.
std::string to_stored_pattern(std::string_view prefix, std::string_view pattern);

// Returns the pattern of which to_stored_pattern() has made `stored`, or an empty text if there is none.
std::string to_client_pattern(std::string_view prefix, std::string_view stored);

}  // namespace muir::server
