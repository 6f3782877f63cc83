#include "server/broker/tenants/usage_reading.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

namespace muir::server {
namespace {

// Takes the next number from `text`.
bool take_usage_number(std::string_view& text, std::int64_t& number) {
  constexpr std::int64_t kNumberMax = std::int64_t{1} << 62;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  text.remove_prefix(std::min(text.size(), static_cast<std::size_t>(end - text.data()) + 1));
  return error == std::errc() && 0 <= number && number < kNumberMax;
}

}  // namespace

UsageTotals UsageTotals::of(const UsageFigures& figures) {
  return {{figures.requests, figures.produced_bytes, figures.written_bytes, figures.fetched_bytes, figures.read_bytes,
           figures.cpu_microseconds, figures.logins, figures.mutations}};
}

void UsageTotals::raise_to(const UsageTotals& other) {
  for (std::size_t i = 0; i < values.size(); ++i) values[i] = std::max(values[i], other.values[i]);
}

std::optional<UsageReading> UsageReading::parse(std::string_view text) {
  const auto take = [&text](std::int64_t& number) { return take_usage_number(text, number); };
  UsageReading reading;
  std::int64_t deleted = 0;
  const bool is_valid = take(reading.time) && take(reading.since) && take(deleted) &&
                        std::ranges::all_of(reading.means, take) && std::ranges::all_of(reading.levels, take) &&
                        std::ranges::all_of(reading.totals.values, take);
  reading.is_deleted = deleted != 0;
  return is_valid ? std::optional(reading) : std::nullopt;
}

std::string UsageReading::to_string() const {
  return fmt::format("{} {} {:d} {} {} {}", time, since, is_deleted, fmt::join(means, " "), fmt::join(levels, " "),
                     fmt::join(totals.values, " "));
}

std::optional<RoundMark> RoundMark::parse(std::string_view text) {
  RoundMark mark;
  const bool is_valid = take_usage_number(text, mark.time) && take_usage_number(text, mark.node_id) &&
                        take_usage_number(text, mark.time_before_jump);
  return is_valid ? std::optional(mark) : std::nullopt;
}

std::string RoundMark::to_string() const { return fmt::format("{} {} {}", time, node_id, time_before_jump); }

}  // namespace muir::server
