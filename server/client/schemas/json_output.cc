#include "server/client/schemas/json_output.h"

#include <algorithm>
#include <chrono>
#include <cmath>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/client/schemas/payload_schema.h"
#include "wire/codec/base64.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

constexpr std::size_t kOutputBytesFree = 64 << 10, kOutputBytesPerByte = 1000;
constexpr std::int64_t kFirstDay = -719'162, kLastDay = 2'932'896, kSecondsPerDay = 86'400;

std::string date_text(std::int64_t days) {
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(days))};
  return fmt::format("{:04}-{:02}-{:02}", static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                     static_cast<unsigned>(date.day()));
}

template <class Real>
std::string real_text(Real number) {
  if (std::isfinite(number)) return fmt::to_string(number);
  return std::isnan(number) ? R"("NaN")" : number > 0 ? R"("Infinity")" : R"("-Infinity")";
}

}  // namespace

JsonOutput::JsonOutput(std::size_t payload_bytes)
    : bytes_left_(std::min(kDecodedBytesMax, kOutputBytesFree + kOutputBytesPerByte * payload_bytes)) {
  if (payload_bytes > kDecodedBytesMax) charge(payload_bytes);
}

void JsonOutput::fail(std::string_view why) {
  if (ok()) error_ = why;
}

void JsonOutput::charge(std::size_t bytes) {
  if (bytes > bytes_left_) return fail("the decoded record is too large");
  bytes_left_ -= bytes;
}

bool JsonOutput::allows_depth(int depth) {
  if (depth > kSchemaDepthMax) fail("the record is nested too deeply");
  return ok();
}

void JsonOutput::add_raw(std::string_view json) {
  charge(json.size());
  if (ok()) text_ += json;
}

void JsonOutput::add_separator() {
  if (!text_.ends_with('{') && !text_.ends_with('[')) add_raw(",");
}

void JsonOutput::add_key(std::string_view name) {
  add_separator();
  add_string(name);
  add_raw(":");
}

void JsonOutput::add_string(std::string_view text) {
  if (!ok()) return;
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  if (!std::ranges::all_of(text, is_plain))
    return add_raw(boost::json::serialize(boost::json::string_view(wire::replace_invalid_utf8(text))));
  add_raw("\"");
  add_raw(text);
  add_raw("\"");
}

void JsonOutput::add_base64(std::string_view bytes) { add_string(wire::to_base64(as_bytes(bytes))); }

void JsonOutput::add_integer(std::int64_t number) { add_raw(fmt::format_int(number).c_str()); }

void JsonOutput::add_real(float number) { add_raw(real_text(number)); }

void JsonOutput::add_real(double number) { add_raw(real_text(number)); }

bool JsonOutput::add_date(std::int64_t days) {
  if (days < kFirstDay || days > kLastDay) return false;
  add_string(date_text(days));
  return true;
}

bool JsonOutput::add_time(std::int64_t seconds, std::int64_t nanoseconds) {
  if (seconds < kFirstDay * kSecondsPerDay || seconds >= (kLastDay + 1) * kSecondsPerDay) return false;
  if (nanoseconds < 0 || nanoseconds >= std::nano::den) return false;
  const std::int64_t since_first = seconds - kFirstDay * kSecondsPerDay, in_day = since_first % kSecondsPerDay;
  std::string fraction = nanoseconds == 0 ? "" : fmt::format(".{:09}", nanoseconds);
  while (fraction.ends_with("000")) fraction.resize(fraction.size() - 3);
  add_string(fmt::format("{}T{:02}:{:02}:{:02}{}Z", date_text(kFirstDay + since_first / kSecondsPerDay), in_day / 3600,
                         in_day / 60 % 60, in_day % 60, fraction));
  return true;
}

ClientResult<std::string> JsonOutput::take() {
  if (!ok()) return client_error(error_);
  return std::move(text_);
}

}  // namespace muir::server
