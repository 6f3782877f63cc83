#include "server/schemas/logical_values.h"

#include <algorithm>
#include <charconv>
#include <chrono>

#include <fmt/format.h>
#include <re2/re2.h>

namespace muir::server {

namespace {

constexpr std::int64_t kFirstDay = -719'162, kLastDay = 2'932'896, kSecondsPerDay = 86'400;
constexpr std::int64_t kDecimalDigitsMax = 1000;
constexpr std::size_t kUuidBytes = 16;

std::string fraction_text(std::int64_t nanoseconds) {
  std::string fraction = nanoseconds == 0 ? "" : fmt::format(".{:09}", nanoseconds);
  while (fraction.ends_with("000")) fraction.resize(fraction.size() - 3);
  return fraction;
}

std::int64_t digits_value(const std::string& digits) { return std::stoll('0' + digits); }
std::int64_t fraction_value(const std::string& digits) { return digits_value(fmt::format("{:0<9}", digits)); }
bool has_sign_bit(char byte) { return static_cast<unsigned char>(byte) >= 0x80; }

// Multiplies a little-endian number in this base by `factor`, and adds `carry`.
void multiply_and_add(std::string& digits, unsigned base, unsigned factor, unsigned carry) {
  for (std::size_t i = 0; i < digits.size() || carry > 0; ++i, carry /= base) {
    if (i == digits.size()) digits += '\0';
    carry += static_cast<unsigned char>(digits[i]) * factor;
    digits[i] = static_cast<char>(carry % base);
  }
}

}  // namespace

std::string time_to_text(SecondsAndNanos time) {
  if (time.seconds < kFirstDay * kSecondsPerDay || time.seconds >= (kLastDay + 1) * kSecondsPerDay) return "";
  if (time.nanoseconds < 0 || time.nanoseconds >= std::nano::den) return "";
  const std::int64_t since_first = time.seconds - kFirstDay * kSecondsPerDay, in_day = since_first % kSecondsPerDay;
  const std::chrono::year_month_day date{
      std::chrono::sys_days(std::chrono::days(kFirstDay + since_first / kSecondsPerDay))};
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}{}", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), in_day / 3600,
                     in_day / 60 % 60, in_day % 60, fraction_text(time.nanoseconds));
}

std::optional<SecondsAndNanos> time_from_text(std::string_view text) {
  static const RE2 form(R"((\d{4})-(\d\d)-(\d\d)(?:[T ]([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:\.(\d{1,9}))?)?)"
                        R"((?:Z|([+-])(\d\d):?(\d\d))?)?)");
  int year = 0, month = 0, day = 0;
  std::string hour, minute, second, fraction, sign, zone_hours, zone_minutes;
  if (!RE2::FullMatch(text, form, &year, &month, &day, &hour, &minute, &second, &fraction, &sign, &zone_hours,
                      &zone_minutes))
    return std::nullopt;
  const auto date = std::chrono::year(year) / month / day;
  if (!date.ok()) return std::nullopt;
  const std::int64_t zone = (digits_value(zone_hours) * 60 + digits_value(zone_minutes)) * (sign == "-" ? -1 : 1);
  const std::int64_t in_day = (digits_value(hour) * 60 + digits_value(minute) - zone) * 60 + digits_value(second);
  return SecondsAndNanos{std::chrono::sys_days(date).time_since_epoch().count() * kSecondsPerDay + in_day,
                         fraction_value(fraction)};
}

std::string duration_to_text(SecondsAndNanos span) {
  const bool is_negative = span.seconds < 0 || span.nanoseconds < 0;
  if (is_negative && (span.seconds > 0 || span.nanoseconds > 0 || span.seconds == INT64_MIN)) return "";
  if (span.nanoseconds <= -std::nano::den || span.nanoseconds >= std::nano::den) return "";
  return fmt::format("{}{}{}s", is_negative ? "-" : "", std::abs(span.seconds),
                     fraction_text(std::abs(span.nanoseconds)));
}

std::optional<SecondsAndNanos> duration_from_text(std::string_view text) {
  static const RE2 form(R"(-?(\d{1,18})(?:\.(\d{1,9}))?s)");
  std::string seconds, fraction;
  if (!RE2::FullMatch(text, form, &seconds, &fraction)) return std::nullopt;
  const int sign = text.starts_with('-') ? -1 : 1;
  return SecondsAndNanos{sign * digits_value(seconds), sign * fraction_value(fraction)};
}

std::string decimal_to_text(std::string_view bytes, std::int64_t scale) {
  if (bytes.empty() || std::ssize(bytes) > kDecimalDigitsMax / 2 || scale > kDecimalDigitsMax ||
      scale < -kDecimalDigitsMax)
    return "";
  const bool is_negative = has_sign_bit(bytes.front());
  std::string digits;
  for (const char byte : bytes)
    multiply_and_add(digits, 10, 256, static_cast<unsigned char>(is_negative ? ~byte : byte));
  if (is_negative) multiply_and_add(digits, 10, 1, 1);
  if (scale < 0 && !digits.empty()) digits.insert(0, static_cast<std::size_t>(-scale), '\0');
  digits.resize(static_cast<std::size_t>(std::max({std::ssize(digits), scale + 1, std::int64_t{1}})));
  for (char& digit : digits) digit += '0';
  if (scale > 0) digits.insert(static_cast<std::size_t>(scale), 1, '.');
  if (is_negative) digits += '-';
  return {digits.rbegin(), digits.rend()};
}

std::int64_t decimal_places(std::string_view text) {
  const std::size_t point = text.find('.');
  return point == std::string_view::npos ? 0 : std::ssize(text.substr(point + 1));
}

std::string decimal_from_text(std::string_view text, std::int64_t scale) {
  static const RE2 form(R"(-?(\d+)(?:\.(\d*?)0*)?)");
  std::string whole, fraction, bytes;
  if (std::max(std::ssize(text), scale) > kDecimalDigitsMax || !RE2::FullMatch(text, form, &whole, &fraction) ||
      std::ssize(fraction) > scale)
    return "";
  fraction.resize(static_cast<std::size_t>(scale), '0');
  for (const char digit : whole + fraction) multiply_and_add(bytes, 256, 10, static_cast<unsigned>(digit - '0'));
  const bool is_negative = text.starts_with('-') && !bytes.empty();
  if (is_negative) {
    for (char& byte : bytes) byte = static_cast<char>(~byte);
    multiply_and_add(bytes, 256, 1, 1);
  }
  if (bytes.empty() || has_sign_bit(bytes.back()) != is_negative) bytes += is_negative ? '\xff' : '\0';
  return {bytes.rbegin(), bytes.rend()};
}

std::string uuid_to_text(std::string_view bytes) {
  if (bytes.size() != kUuidBytes) return "";
  std::string text;
  for (const char byte : bytes) {
    if (text.size() >= 8 && text.size() <= 23 && text.size() % 5 == 3) text += '-';
    text += "0123456789abcdef"[byte >> 4 & 15];
    text += "0123456789abcdef"[byte & 15];
  }
  return text;
}

std::string uuid_from_text(std::string_view text) {
  std::string digits(text.substr(0, 3 * kUuidBytes)), bytes;
  std::erase(digits, '-');
  if (digits.size() != 2 * kUuidBytes) return "";
  for (const char* at = digits.data(); bytes.size() < kUuidBytes; at += 2) {
    unsigned char byte = 0;
    if (std::from_chars(at, at + 2, byte, 16).ptr != at + 2) return "";
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace muir::server
