#include "server/client/schemas/record_decoder.h"

#include <bit>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/client/schemas/internal_records.h"
#include "server/client/schemas/schema_registry.h"
#include "server/metadata/state/protections.h"
#include "server/schemas/json_output.h"
#include "server/schemas/logical_values.h"
#include "server/schemas/schema_id.h"
#include "wire/codec/typed_record.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

// A tenant can write anything to a topic of its own that has the name of an internal one.
constexpr std::size_t kInternalMemoryMax = 4 << 20;

DecodedField chosen_field(RecordDecoder::Choice choice, ByteView bytes) {
  using enum RecordDecoder::Choice;
  const std::size_t size = bytes.size();
  const std::string_view name = RecordDecoder::kChoices[static_cast<int>(choice)];
  wire::Reader in(bytes);
  JsonOutput out(0);
  if (choice == none) return {};
  if (choice == integer && (size == 2 || size == 4 || size == 8))
    out.add_integer(size == 2 ? in.read_int16() : size == 4 ? in.read_int32() : in.read_int64());
  else if (choice == real && size == 4)
    out.add_real(std::bit_cast<float>(in.read_int32()));
  else if (choice == real && size == 8)
    out.add_real(in.read_float64());
  else if (choice != uuid || !out.add_unless_empty(uuid_to_text(as_text(bytes))))
    return {.error = fmt::format("the decoder {} cannot read {} bytes", name, size)};
  return {out.take(), name};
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

RecordDecoder::RecordDecoder(std::string_view topic, std::shared_ptr<SchemaRegistry> registry, Choice of_key,
                             Choice of_value)
    : prefix_(owner_prefix_of(topic)), registry_(std::move(registry)), of_key_(of_key), of_value_(of_value) {
  namespace names = internal_records;
  if (topic == names::kOffsets || topic == names::kTransactions || topic == names::kShareState ||
      topic == names::kRemoteLog)
    internal_topic_ = topic;
}

DecodedField RecordDecoder::key(const wire::RecordView& record) const {
  if (!record.key || internal_topic_ == internal_records::kRemoteLog) return {};
  if (of_key_ != Choice::automatic) return chosen_field(of_key_, *record.key);
  if (internal_topic_.empty()) return by_registry(record, true);
  wire::Reader in(*record.key, kInternalMemoryMax);
  const std::int16_t type = in.read_int16();
  return internal_field(internal_topic_, wire::MessageType::coordinator_key, type, in, 0);
}

DecodedField RecordDecoder::value(const wire::RecordView& record) const {
  if (!record.value) return {};
  if (of_value_ != Choice::automatic) return chosen_field(of_value_, *record.value);
  if (internal_topic_.empty()) return by_registry(record, false);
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

DecodedField RecordDecoder::by_registry(const wire::RecordView& record, bool is_key) const {
  std::string buffer;
  const auto framed = registry_ ? FramedPayload::of(record, is_key, buffer) : std::nullopt;
  if (!framed) return {};
  // Most numbers of 64 bits begin with byte 0 too.  Such bytes have a schema only if they fit it exactly.
  const bool may_be_number = (is_key ? record.key : record.value)->size() == 8 && framed->payload.size() < 8;
  DecodedField decoded{.schema_id = framed->id_text()};
  const auto schema = registry_->find(decoded.schema_id, prefix_, is_key, may_be_number);
  if (schema.error().code == wire::ErrorCode::UNSUPPORTED_VERSION ||
      (may_be_number && !(schema && (*schema)->check(framed->payload))))
    return {};
  if (schema) decoded.format = (*schema)->format();
  auto text = schema ? (*schema)->to_json(framed->payload) : SchemaError{schema.error().message};
  if (text)
    decoded.json = std::move(*text);
  else
    decoded.error = wire::replace_invalid_utf8(fmt::format("schema {}: {}", decoded.schema_id, text.error().message));
  return decoded;
}

}  // namespace muir::server
