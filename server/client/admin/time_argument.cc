#include "server/client/admin/time_argument.h"

#include <chrono>
#include <ctime>

#include "wire/base/java_integer.h"

namespace muir::server {

std::optional<std::int64_t> parse_time(const std::string& text) {
  namespace chrono = std::chrono;
  if (const auto number = parse_non_negative<std::int64_t>(text)) return number;
  std::tm time{};
  const char* rest = ::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &time);
  if (rest == nullptr) return std::nullopt;
  int milliseconds = 0;
  if (*rest == '.') {
    ++rest;
    for (int weight = 100; *rest >= '0' && *rest <= '9'; weight /= 10) milliseconds += weight * (*rest++ - '0');
  }
  std::tm zone{};
  if (*rest != '\0') rest = ::strptime(rest, "%z", &zone);
  const auto day = chrono::year(time.tm_year + 1900) / (time.tm_mon + 1) / time.tm_mday;
  if (rest == nullptr || *rest != '\0' || !day.ok()) return std::nullopt;
  const auto instant = chrono::sys_days(day) + chrono::hours(time.tm_hour) + chrono::minutes(time.tm_min) +
                       chrono::seconds(time.tm_sec - zone.tm_gmtoff) + chrono::milliseconds(milliseconds);
  return instant.time_since_epoch().count();
}

}  // namespace muir::server
