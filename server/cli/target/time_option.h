#pragma once

#include <cstdint>
#include <string>

#include "server/cli/command_line/printable_text.h"
#include "server/client/admin/time_argument.h"
#include "server/client/connection/client_error.h"

namespace muir::server {

inline const std::string kTimeForms = "2026-01-31T12:00:00Z, a date, milliseconds since 1970, or 1h for an hour ago";

// Prints a warning if the time seems to be in seconds.
inline ClientResult<std::int64_t> read_time_option(const std::string& text) {
  const auto time = parse_time(text);
  if (!time || *time < 0) return client_error("invalid time \"" + text + "\": use " + kTimeForms);
  if (const std::string warning = warning_about_seconds(*time); !warning.empty())
    print_notice("muir", "warning: " + warning);
  return *time;
}

}  // namespace muir::server
