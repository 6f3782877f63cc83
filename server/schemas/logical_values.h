#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace muir::server {

// The texts of times, decimals and UUIDs.  A function returns an empty result for a value that has no such form.

struct SecondsAndNanos {
  std::int64_t seconds = 0;
  std::int64_t nanoseconds = 0;
};

// Returns RFC 3339 in UTC without the final Z, for the years 1 to 9999.
std::string time_to_text(SecondsAndNanos time);

// Reads a date, or a date and a time.  Without a zone it is UTC.
std::optional<SecondsAndNanos> time_from_text(std::string_view text);

// As in "-1.500s".  Both parts have the same sign.
std::string duration_to_text(SecondsAndNanos span);
std::optional<SecondsAndNanos> duration_from_text(std::string_view text);

// The bytes are a big-endian number in two's complement.  The text may have fewer decimal places than `scale`.
std::string decimal_to_text(std::string_view bytes, std::int64_t scale);
std::string decimal_from_text(std::string_view text, std::int64_t scale);
std::int64_t decimal_places(std::string_view text);

std::string uuid_to_text(std::string_view bytes);
std::string uuid_from_text(std::string_view text);

}  // namespace muir::server
