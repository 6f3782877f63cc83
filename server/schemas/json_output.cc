#include "server/schemas/json_output.h"

#include <algorithm>
#include <cmath>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/schemas/payload_schema.h"
#include "wire/codec/base64.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

constexpr std::size_t kOutputBytesFree = 64 << 10, kOutputBytesPerByte = 1000;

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

bool JsonOutput::add_unless_empty(std::string_view text, std::string_view suffix) {
  if (!text.empty()) add_string(std::string(text).append(suffix));
  return !text.empty();
}

std::string JsonOutput::take() {
  if (!ok()) throw SchemaError{error_};
  return std::move(text_);
}

}  // namespace muir::server
