#include "server/cli/dump/record_decoders.h"

#include <cctype>
#include <cmath>

#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "server/cli/dump/remote_metadata_text.h"
#include "server/client/schemas/internal_records.h"
#include "server/config/files/config_text.h"
#include "wire/codec/typed_record.h"
#include "wire/codec/utf8.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

namespace json = boost::json;
using internal_records::read_json;
using wire::MessageTable;
using wire::MessageType;

void append_quoted(std::string& out, std::string_view text) {
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t";
  constexpr std::string_view kLetters = "\"\\bfnrt";
  out += '"';
  for (const char c : text) {
    if (const auto at = kEscaped.find(c); at != std::string_view::npos)
      out += {'\\', kLetters[at]};
    else if (static_cast<unsigned char>(c) < ' ')
      out += fmt::format("\\u{:04X}", static_cast<unsigned char>(c));
    else
      out += c;
  }
  out += '"';
}

// Writes JSON as Jackson does.  Boost differs from it in floating-point numbers and in the case of escapes.
void append_json(std::string& out, const json::value& value) {
  const char* separator = "";
  if (value.is_object()) {
    out += '{';
    for (const auto& member : value.get_object()) {
      append_quoted(out += std::exchange(separator, ","), member.key());
      append_json(out += ':', member.value());
    }
    out += '}';
  } else if (value.is_array()) {
    out += '[';
    for (const json::value& element : value.get_array()) append_json(out += std::exchange(separator, ","), element);
    out += ']';
  } else if (value.is_string()) {
    append_quoted(out, value.get_string());
  } else if (value.is_double()) {
    const std::string text = java_double(value.get_double());
    out += std::isfinite(value.get_double()) ? text : '"' + text + '"';
  } else if (value.is_int64()) {
    out += std::to_string(value.get_int64());
  } else {
    out += value.is_null() ? "null" : fmt::format("{}", value.get_bool());
  }
}

std::string text_of(const json::value& value) {
  std::string out;
  append_json(out, value);
  return out;
}

const MessageTable* find_coordinator_message(LogKind kind, MessageType part, std::int16_t type) {
  const std::string_view topic = kind == LogKind::offsets        ? internal_records::kOffsets
                                 : kind == LogKind::transactions ? internal_records::kTransactions
                                                                 : internal_records::kShareState;
  return internal_records::find_message(topic, part, type);
}

Result<std::string> coordinator_value(const MessageTable& table, const wire::NullableBytes& value) {
  if (!value) return std::string("<DELETE>");
  wire::Reader reader(*value);
  const std::int16_t version = reader.read_int16();
  auto data = read_json(table, reader, version);
  if (!data) return data.error();
  return fmt::format(R"({{"version":"{}","data":{}}})", version, text_of(*data));
}

DecodedRecord coordinator_record(LogKind kind, const wire::RecordView& record) {
  const auto skipped = [&](const Error& error) {
    return DecodedRecord{fmt::format("Error at offset {}, skipping. {}", record.offset.value, error.message()), {}};
  };
  wire::Reader reader(*record.key);
  const std::int16_t type = reader.read_int16();
  if (!reader.ok()) return skipped(reader.error());
  const MessageTable* const key_table = find_coordinator_message(kind, MessageType::coordinator_key, type);
  const MessageTable* const value_table = find_coordinator_message(kind, MessageType::coordinator_value, type);
  if (key_table == nullptr || value_table == nullptr)
    return {fmt::format("Unknown record type {} at offset {}, skipping.", type, record.offset.value), {}};
  const auto key = read_json(*key_table, reader, 0);
  if (!key) return skipped(key.error());
  auto value = coordinator_value(*value_table, record.value);
  if (!value) return skipped(value.error());
  return {fmt::format(R"({{"type":"{}","data":{}}})", type, text_of(*key)), std::move(*value)};
}

// TopicRecord becomes TOPIC_RECORD.
std::string constant_name(std::string_view name) {
  std::string words;
  for (const char c : name) {
    if (std::isupper(static_cast<unsigned char>(c)) != 0 && !words.empty()) words += '_';
    words += c;
  }
  return to_upper(words);
}

Result<std::string> metadata_record(ByteView value) {
  wire::Reader reader(value);
  const auto head = wire::decode_metadata_record_head(reader);
  if (!head) return head.error();
  const MessageTable* const table = wire::find_metadata_record(head->type);
  if (table == nullptr) return make_error_code(wire::Errc::unknown_message);
  const auto data = read_json(*table, reader, head->version);
  if (!data) return data.error();
  if (reader.remaining() > 0) return make_error_code(wire::Errc::trailing_bytes);
  return fmt::format(R"({{"type":"{}","version":{},"data":{}}})", constant_name(table->name), head->version,
                     text_of(*data));
}

// Returns false if `bytes` are too few for the number.
bool decode_field(FieldDecoder decoder, const wire::NullableBytes& bytes, std::optional<std::string>& out) {
  if (!bytes) return true;
  wire::Reader reader(*bytes);
  if (decoder == FieldDecoder::unset || decoder == FieldDecoder::string)
    out = wire::replace_invalid_utf8(as_text(*bytes));
  else
    out = std::to_string(decoder == FieldDecoder::integer ? reader.read_int32() : reader.read_int64());
  return reader.ok();
}

// The control records of the metadata log, by type.
struct ControlMessage {
  std::int16_t type;
  std::string_view label;
  std::string_view message;
};
constexpr ControlMessage kControlMessages[] = {
    {2, "LeaderChange:", "LeaderChangeMessage"},
    {3, "SnapshotHeader", "SnapshotHeaderRecord"},
    {4, "SnapshotFooter", "SnapshotFooterRecord"},
    {5, "KRaftVersion", "KRaftVersionRecord"},
    {6, "KRaftVoters", "VotersRecord"},
};
constexpr std::int16_t kAbortMarker = 0;
constexpr std::int16_t kCommitMarker = 1;

DumpError malformed_control_record(const wire::RecordView& record, const Error& error) {
  return dump_error("the control record at offset {} is malformed: {}", record.offset.value, error.message());
}

}  // namespace

DumpResult<DecodedRecord> decode_record(const RecordDecoders& decoders, const wire::RecordView& record) {
  const std::int64_t offset = record.offset.value;
  DecodedRecord decoded;
  if (decoders.kind == LogKind::cluster_metadata) {
    const auto text = metadata_record(record.value.value_or(ByteView()));
    decoded.payload = text ? *text : fmt::format("Error at {}, skipping. {}", offset, text.error().message());
  } else if (decoders.kind == LogKind::remote_metadata) {
    decoded.payload = remote_metadata_text(record);
  } else if (decoders.kind != LogKind::plain) {
    if (!record.key) return dump_error("the record at offset {} has no key, so the decoder does not fit", offset);
    decoded = coordinator_record(decoders.kind, record);
  } else if (!decode_field(decoders.key, record.key, decoded.key) ||
             !decode_field(decoders.value, record.value, decoded.payload)) {
    return dump_error("the key or the value at offset {} is too short for its decoder class", offset);
  }
  return decoded;
}

DumpResult<std::string> describe_control_record(const wire::RecordView& record) {
  wire::Reader key(record.key.value_or(ByteView()));
  key.read_int16();
  const std::int16_t type = key.read_int16();
  if (!key.ok()) return malformed_control_record(record, key.error());
  const ByteView bytes = record.value.value_or(ByteView());
  wire::Reader value(bytes);
  const std::int16_t version = value.read_int16();
  if (type == kAbortMarker || type == kCommitMarker) {
    const std::int32_t epoch = value.read_int32();
    if (!value.ok()) return malformed_control_record(record, value.error());
    return fmt::format("endTxnMarker: {} coordinatorEpoch: {}", type == kAbortMarker ? "ABORT" : "COMMIT", epoch);
  }
  for (const ControlMessage& control : kControlMessages) {
    if (control.type != type) continue;
    wire::Reader body(bytes);  // The version is the first field of these messages.
    const auto data = read_json(*wire::find_message(control.message), body, version);
    if (!data) return malformed_control_record(record, data.error());
    return fmt::format("{} {}", control.label, text_of(*data));
  }
  return fmt::format("controlType: UNKNOWN({})", type);
}

}  // namespace muir::server
