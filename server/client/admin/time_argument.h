#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace muir::server {

// Parses milliseconds since 1970, or 2026-01-31T12:00:00 with optional milliseconds and zone.  The default is UTC.
std::optional<std::int64_t> parse_time(const std::string& text);

}  // namespace muir::server
