#include "server/client/schemas/record_decoder.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/client/schemas/internal_records.h"
#include "server/client/schemas/schema_registry.h"
#include "wire/codec/typed_record.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

// A tenant can write anything to a topic of its own that has the name of an internal one.
constexpr std::size_t kInternalMemoryMax = 4 << 20;

// Reads byte 0 and a number, or byte 1 and a GUID.  Returns an empty string for other bytes.
std::string read_schema_id(wire::Reader& in) {
  const std::int8_t magic = in.read_int8();
  if (magic == 0) {
    const std::int32_t number = in.read_int32();
    return number > 0 ? std::to_string(number) : "";
  }
  if (magic != 1) return "";
  std::string guid;
  for (const std::size_t size : {4, 2, 2, 2, 6}) {
    if (!guid.empty()) guid += '-';
    for (const std::byte byte : in.read_view(size)) guid += fmt::format("{:02x}", std::to_integer<int>(byte));
  }
  return in.ok() ? guid : "";
}

DecodedField internal_field(std::string_view topic, wire::MessageType part, std::int64_t type, wire::Reader& in,
                            std::int16_t version) {
  const wire::MessageTable* const table = internal_records::find_message(topic, part, type);
  if (table == nullptr) return {.error = fmt::format("{} has no record type {}", topic, type)};
  auto data = internal_records::read_json(*table, in, version);
  if (!data) return {.error = fmt::format("{}: {}", table->name, data.error().message())};
  boost::json::object decoded{{"type", std::string_view(table->name)}};
  if (part != wire::MessageType::coordinator_key) decoded["version"] = version;
  decoded["data"] = std::move(*data);
  return {.json = wire::replace_invalid_utf8(boost::json::serialize(decoded)), .format = "internal"};
}

}  // namespace

RecordDecoder::RecordDecoder(std::string_view topic, std::shared_ptr<SchemaRegistry> registry)
    : registry_(std::move(registry)) {
  namespace names = internal_records;
  if (topic == names::kOffsets || topic == names::kTransactions || topic == names::kShareState ||
      topic == names::kRemoteLog)
    internal_topic_ = topic;
}

DecodedField RecordDecoder::key(const wire::RecordView& record) const {
  if (!record.key || internal_topic_ == internal_records::kRemoteLog) return {};
  if (internal_topic_.empty()) return by_registry(*record.key, record.headers, "__key_schema_id");
  wire::Reader in(*record.key, kInternalMemoryMax);
  const std::int16_t type = in.read_int16();
  return internal_field(internal_topic_, wire::MessageType::coordinator_key, type, in, 0);
}

DecodedField RecordDecoder::value(const wire::RecordView& record) const {
  if (!record.value) return {};
  if (internal_topic_.empty()) return by_registry(*record.value, record.headers, "__value_schema_id");
  wire::Reader in(*record.value, kInternalMemoryMax);
  if (internal_topic_ == internal_records::kRemoteLog) {
    const auto head = wire::decode_metadata_record_head(in);
    if (!head) return {.error = head.error().message()};
    return internal_field(internal_topic_, wire::MessageType::remote_log_record, head->type, in, head->version);
  }
  wire::Reader key(record.key.value_or(ByteView()));
  const std::int16_t type = key.read_int16(), version = in.read_int16();
  if (!key.ok()) return {.error = "the record has no key that names its type"};
  return internal_field(internal_topic_, wire::MessageType::coordinator_value, type, in, version);
}

DecodedField RecordDecoder::by_registry(ByteView bytes, const wire::RecordHeaders& headers,
                                        std::string_view id_header) const {
  if (!registry_) return {};
  wire::NullableBytes prefix;
  for (const wire::RecordHeader& header : headers)
    if (header.key == id_header) prefix = header.value;
  if (!prefix && (bytes.empty() || bytes.front() != std::byte{0})) return {};
  std::string joined;  // The header also has Protobuf's message indexes, which belong before the payload.
  if (prefix) bytes = as_bytes(joined.append(as_text(*prefix)).append(as_text(bytes)));
  wire::Reader in(bytes);
  DecodedField decoded{.schema_id = read_schema_id(in)};
  if (decoded.schema_id.empty()) return decoded;
  const auto schema = registry_->find(decoded.schema_id);
  if (schema) decoded.format = (*schema)->format();
  auto text = schema ? (*schema)->to_json(bytes.last(in.remaining())) : schema.error();
  if (text)
    decoded.json = std::move(*text);
  else
    decoded.error = wire::replace_invalid_utf8(fmt::format("schema {}: {}", decoded.schema_id, text.error().message));
  return decoded;
}

}  // namespace muir::server
