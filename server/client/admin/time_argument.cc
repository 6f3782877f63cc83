#include "server/client/admin/time_argument.h"

#include <algorithm>
#include <chrono>
#include <ctime>

#include <fmt/chrono.h>

#include "wire/base/clock.h"
#include "wire/base/java_integer.h"

namespace muir::server {

std::optional<std::int64_t> parse_time(const std::string& text) {
  namespace chrono = std::chrono;
  if (const auto number = parse_non_negative<std::int64_t>(text)) return number;
  if (const auto ago = parse_period(text)) return std::max<std::int64_t>(system_clock().wall_ms() - *ago, 0);
  if (text.find('T') == std::string::npos) return parse_time(text + "T00:00:00");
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

std::optional<std::int64_t> parse_period(std::string_view text) {
  constexpr std::pair<char, std::int64_t> kUnits[] = {{'s', 1'000}, {'m', 60'000}, {'h', 3'600'000}, {'d', 86'400'000}};
  for (const auto& [unit, ms] : kUnits) {
    const auto count = text.ends_with(unit) ? parse_java_integer<std::int32_t>(text.substr(0, text.size() - 1)) : 0;
    if (count > 0) return *count * ms;
  }
  return std::nullopt;
}

std::string period_text(std::int64_t ms) {
  constexpr std::pair<const char*, std::int64_t> kUnits[] = {
      {"day", 86'400'000}, {"hour", 3'600'000}, {"minute", 60'000}};
  for (const auto& [unit, size] : kUnits)
    if (ms >= size) return fmt::format("{} {}{}", ms / size, unit, ms / size == 1 ? "" : "s");
  return fmt::format("{} s", ms / 1000);
}

std::string time_in_utc(std::int64_t time_ms) {
  constexpr std::int64_t kSecondsMax = std::int64_t{1} << 36;
  return fmt::format("{:%FT%TZ}", fmt::gmtime(std::clamp<std::int64_t>(time_ms / 1000, 0, kSecondsMax)));
}

std::string error_about_seconds(std::int64_t time_ms) {
  if (time_ms < 100'000'000 || time_ms >= 10'000'000'000) return "";
  return "the time " + std::to_string(time_ms) +
         " is in 1970, because it counts milliseconds. If it is in seconds, append 000.";
}

}  // namespace muir::server
