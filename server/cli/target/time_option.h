#pragma once

#include <cstdint>
#include <string>

#include "server/client/admin/time_argument.h"
#include "server/client/connection/client_error.h"
#include "wire/base/java_integer.h"

namespace muir::server {

inline const std::string kTimeForms = "2026-01-31T12:00:00Z, a date, milliseconds since 1970, or 1h for an hour ago";

// Fails also for a number that seems to count seconds.
inline ClientResult<std::int64_t> read_time_option(const std::string& text) {
  const auto time = parse_time(text);
  if (!time || *time < 0) return client_error("invalid time \"" + text + "\": use " + kTimeForms);
  if (std::string error = error_about_seconds(parse_non_negative<std::int64_t>(text).value_or(0)); !error.empty())
    return client_error(std::move(error));
  return *time;
}

}  // namespace muir::server
