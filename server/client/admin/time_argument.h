#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace muir::server {

// Parses milliseconds since 1970, or 2026-01-31T12:00:00 with optional milliseconds and zone.  The default is UTC.  A
// date stands for its beginning, and a period for that long ago.
std::optional<std::int64_t> parse_time(const std::string& text);

// Parses a time such as 90s, 30m, 12h or 7d into milliseconds.
std::optional<std::int64_t> parse_period(std::string_view text);

// Returns milliseconds in the largest unit that they have, rounded down: "90 minutes" is "1 hour".
std::string period_text(std::int64_t ms);

// Returns a time such as 2027-01-31T12:00:00Z.
std::string time_in_utc(std::int64_t time_ms);

// Returns an error message for milliseconds that were probably meant as seconds, or an empty text.
std::string error_about_seconds(std::int64_t time_ms);

}  // namespace muir::server
