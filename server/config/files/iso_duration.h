#pragma once

#include <string_view>

// Durations of ISO 8601, such as P1DT2H3M4.5S.
namespace muir::server {

// Returns whether `text` has the grammar of Java's Duration.parse, without its minus signs.
bool is_iso_duration(std::string_view text);

// Returns the milliseconds of a duration that is_iso_duration() accepts.
double iso_duration_ms(std::string_view duration);

}  // namespace muir::server
