#include "server/cli/records/json_record.h"

#include <algorithm>
#include <limits>

#include <boost/json/parse.hpp>
#include <boost/json/parser.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "wire/codec/base64.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

namespace json = boost::json;

constexpr std::string_view kRecordMembers[] = {
    "topic",        "partition",      "offset",      "tstype",           "ts",
    "timestamp",    "broker",         "headers",     "headers_encoding", "key",
    "key_encoding", "key_error",      "payload",     "payload_encoding", "payload_error",
    "value",        "value_encoding", "key_decoded", "value_decoded"};

std::string json_string(std::string_view text) { return json::serialize(json::string_view(text.data(), text.size())); }

bool needs_base64(const wire::NullableBytes& bytes) { return bytes && !wire::is_valid_utf8(as_text(*bytes)); }

std::string bytes_as_json(const wire::NullableBytes& bytes, bool is_base64) {
  if (!bytes) return "null";
  return is_base64 ? json_string(wire::to_base64(*bytes)) : json_string(as_text(*bytes));
}

void print_json_headers(const wire::RecordHeaders& headers, std::string& out) {
  bool is_base64 = false;
  for (const auto& header : headers) is_base64 |= needs_base64(header.value);
  out += R"(,"headers":[)";
  for (const auto& header : headers)
    out += fmt::format("{},{},", json_string(wire::replace_invalid_utf8(header.key)),
                       bytes_as_json(header.value, is_base64));
  out.back() = ']';
  if (is_base64) out += R"(,"headers_encoding":"base64")";
}

void print_json_field(std::string_view name, const wire::NullableBytes& bytes, const DecodedField& decoded,
                      std::string& out) {
  const bool is_base64 = !decoded.is_decoded() && needs_base64(bytes);
  out += fmt::format(R"(,"{}":{})", name, decoded.is_decoded() ? decoded.json : bytes_as_json(bytes, is_base64));
  if (is_base64) out += fmt::format(R"(,"{}_encoding":"base64")", name);
  if (!decoded.error.empty())
    out += fmt::format(R"(,"{}_error":{})", name, json_string(wire::replace_invalid_utf8(decoded.error)));
  if (!decoded.is_decoded()) return;
  const std::string& id = decoded.schema_id;
  if (id.empty()) {
    out += fmt::format(R"(,"{}_encoding":"{}")", name, decoded.format);
    return;
  }
  const bool is_number = id.find_first_not_of("0123456789") == std::string::npos;
  out += fmt::format(R"(,"{}_schema_id":{})", name == "key" ? "key" : "value", is_number ? id : json_string(id));
}

json::parse_options record_parse_options() {
  json::parse_options options;
  options.max_depth = JsonRecord::kDepthMax;
  return options;
}

// Returns the text of a member of a valid object.  Serializing its value would change the spelling of numbers.
std::string_view member_text(std::string_view object, std::string_view name) {
  constexpr std::string_view kBlanks = " \t\r\n";
  std::string_view found;
  json::parser parser({}, record_parse_options());
  // Skips the `{`, `:` or `,` in front of a value, and returns the value's text.
  const auto next = [&] {
    object.remove_prefix(
        std::min(object.find_first_not_of(kBlanks, object.find_first_not_of(kBlanks) + 1), object.size()));
    boost::system::error_code error;
    parser.reset();
    const std::string_view text = object.substr(0, parser.write_some(object.data(), object.size(), error));
    object.remove_prefix(text.size());
    return error ? std::string_view() : text.substr(0, text.find_last_not_of(kBlanks) + 1);
  };
  while (!next().empty()) {
    const json::value key = parser.release();
    const std::string_view text = next();
    if (key.is_string() && std::string_view(key.get_string()) == name) found = text;
  }
  return found;
}

ClientResult<JsonRecord::Bytes> read_json_bytes(const json::value& value, const json::value* encoding,
                                                std::string_view name) {
  if (value.is_null()) return JsonRecord::Bytes();
  const bool is_base64 = encoding != nullptr && *encoding == "base64";
  if (encoding != nullptr && !is_base64 && *encoding != "text")
    return client_error(
        fmt::format("{}: the encoding must be text or base64; decoded records cannot be written", name));
  if (!value.is_string()) return client_error(fmt::format("{}: expected a string or null", name));
  if (!is_base64) return JsonRecord::Bytes(std::string(value.get_string()));
  const auto bytes = wire::from_base64(value.get_string());
  if (!bytes) return client_error(fmt::format("{}: the text is not base64", name));
  return JsonRecord::Bytes(std::string(as_text(ByteView(*bytes))));
}

ClientResult<> read_json_field(std::string_view line, const json::object& object, const std::string& name,
                               JsonRecord::Bytes& field) {
  const json::value* const value = object.if_contains(name);
  if (value == nullptr) return {};
  const json::value* const encoding = object.if_contains(name + "_encoding");
  if (encoding == nullptr && !value->is_null() && !value->is_string()) {
    field = std::string(member_text(line, name));
    return {};
  }
  auto bytes = read_json_bytes(*value, encoding, name);
  if (!bytes) return bytes.error();
  field = std::move(*bytes);
  return {};
}

ClientResult<> read_json_headers(const json::value& headers, const json::value* encoding, JsonRecord& record) {
  constexpr const char* kForms = R"(headers: expected [NAME,VALUE,...], {NAME:VALUE} or [{"key":NAME,"value":VALUE}])";
  const auto add = [&](const json::value* name, const json::value* value, const json::value* how) -> ClientResult<> {
    if (name == nullptr || value == nullptr || !name->is_string()) return client_error(kForms);
    auto bytes = read_json_bytes(*value, how, "headers");
    if (!bytes) return bytes.error();
    record.headers.emplace_back(std::string(name->get_string()), std::move(*bytes));
    return {};
  };
  if (const json::object* const by_name = headers.if_object()) {
    for (const auto& header : *by_name) {
      const json::value name(header.key());
      if (auto added = add(&name, &header.value(), encoding); !added) return added;
    }
    return {};
  }
  if (!headers.is_array()) return headers.is_null() ? ClientResult<>() : client_error(kForms);
  const json::array& list = headers.get_array();
  for (std::size_t i = 0; i < list.size(); i += list[i].is_object() ? 1 : 2) {
    const json::object* const one = list[i].if_object();
    auto added = one != nullptr
                     ? add(one->if_contains("key"), one->if_contains("value"), one->if_contains("value_encoding"))
                     : add(&list[i], list.if_contains(i + 1), encoding);
    if (!added) return added;
  }
  return {};
}

// As in the protocol, -1 means that there is none.
template <class Number>
ClientResult<> read_json_number(const json::object& object, const char* name, std::optional<Number>& number) {
  const json::value* const value = object.if_contains(name);
  if (value == nullptr || value->is_null()) return {};
  if (!value->is_int64() || value->get_int64() < -1 || !std::in_range<Number>(value->get_int64()))
    return client_error(fmt::format("{}: expected a whole number from 0", name));
  if (value->get_int64() >= 0) number = static_cast<Number>(value->get_int64());
  return {};
}

ClientResult<> check_record_members(const json::object& object) {
  for (const auto& member : object) {
    const std::string_view name = member.key();
    if (name == "truncated") return client_error("the console has exported only a part of this record");
    if (name.ends_with("_schema_id"))
      return client_error("a decoded record cannot be written: print it without decoding");
    if (std::ranges::count(kRecordMembers, name) == 0)
      return client_error(
          fmt::format("a record has no member \"{}\"; without -J, each line is a value", name.substr(0, 100)));
  }
  if (object.contains("payload") == object.contains("value"))
    return client_error(R"(a record needs either "payload" or "value"; null is a tombstone)");
  return {};
}

}  // namespace

void print_json_record(const RecordOrigin& origin, const wire::RecordView& record, const DecodedField& key,
                       const DecodedField& value, std::string& out) {
  out += fmt::format(R"({{"topic":{},"partition":{},"offset":{},"tstype":"{}","ts":{},"broker":{})",
                     json_string(origin.topic), origin.partition, record.offset.value,
                     origin.timestamp_type == wire::TimestampType::create_time ? "create" : "logappend",
                     record.timestamp, origin.broker);
  if (record.headers.size() > 0) print_json_headers(record.headers, out);
  print_json_field("key", record.key, key, out);
  print_json_field("payload", record.value, value, out);
  out += '}';
}

ClientResult<JsonRecord> JsonRecord::parse(std::string_view line) {
  if (line.size() > kLineBytesMax) return client_error(fmt::format("it is longer than {} bytes", kLineBytesMax));
  if (line.starts_with("\xEF\xBB\xBF")) line.remove_prefix(3);
  boost::system::error_code error;
  const json::value parsed = json::parse(line, error, {}, record_parse_options());
  if (error) return client_error("expected one JSON object in UTF-8 on each line: " + error.message());
  const json::object* const object = parsed.if_object();
  if (object == nullptr) return client_error("expected one JSON object on each line");
  JsonRecord record;
  if (const json::value* const name = object->if_contains("topic")) {
    if (!name->is_string()) return client_error("topic: expected a string");
    record.topic = std::string(name->get_string());
  }
  record.is_copy = object->contains("tstype");
  auto done = check_record_members(*object);
  if (done) done = read_json_number(*object, "partition", record.partition);
  if (done) done = read_json_number(*object, object->contains("ts") ? "ts" : "timestamp", record.timestamp);
  if (done) done = read_json_field(line, *object, "key", record.key);
  if (done) done = read_json_field(line, *object, object->contains("value") ? "value" : "payload", record.value);
  if (done && object->contains("headers"))
    done = read_json_headers(object->at("headers"), object->if_contains("headers_encoding"), record);
  if (!done) return done.error();
  return record;
}

}  // namespace muir::server
