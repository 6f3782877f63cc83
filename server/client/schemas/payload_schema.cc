#include "server/client/schemas/payload_schema.h"

#include <algorithm>

#include <boost/json/monotonic_resource.hpp>
#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "server/client/schemas/avro_schema.h"
#include "server/client/schemas/proto_file.h"
#include "server/client/schemas/proto_payload.h"
#include "wire/codec/base64.h"

namespace muir::server {
namespace {

using ParsedSchema = ClientResult<std::shared_ptr<const PayloadSchema>>;

// Serializers import these types without a reference.
constexpr std::string_view kKnownProtoFiles[] = {
    R"(syntax = "proto3"; package google.protobuf;
    message Timestamp { int64 seconds = 1; int32 nanos = 2; }
    message Duration { int64 seconds = 1; int32 nanos = 2; }
    message Any { string type_url = 1; bytes value = 2; }
    message Empty {}
    message FieldMask { repeated string paths = 1; }
    message Struct { map<string, Value> fields = 1; }
    message ListValue { repeated Value values = 1; }
    enum NullValue { NULL_VALUE = 0; }
    message Value { oneof kind { NullValue null_value = 1; double number_value = 2; string string_value = 3;
                                 bool bool_value = 4; Struct struct_value = 5; ListValue list_value = 6; } }
    message DoubleValue { double value = 1; }  message FloatValue { float value = 1; }
    message Int64Value { int64 value = 1; }    message UInt64Value { uint64 value = 1; }
    message Int32Value { int32 value = 1; }    message UInt32Value { uint32 value = 1; }
    message StringValue { string value = 1; }  message BytesValue { bytes value = 1; }
    message BoolValue { bool value = 1; })",
    R"(syntax = "proto3"; package google.type;
    message Date { int32 year = 1; int32 month = 2; int32 day = 3; }
    message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }
    message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }
    message LatLng { double latitude = 1; double longitude = 2; })",
    R"(syntax = "proto3"; package confluent.type;
    message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; })"};

class ProtobufSchema final : public PayloadSchema {
 public:
  ClientResult<> read(std::span<const std::string> texts) {
    for (const std::string_view known : kKnownProtoFiles) file_ = *read_proto_text(known, types_);
    for (const std::string& text : texts) {
      const auto bytes = wire::from_base64(text);
      const auto file = bytes ? read_proto_descriptor(as_text(*bytes), types_) : read_proto_text(text, types_);
      if (!file) return file.error();
      file_ = *file;
    }
    return types_.resolve();
  }

  std::string_view format() const override { return "protobuf"; }
  ClientResult<std::string> to_json(ByteView payload) const override { return proto_to_json(*file_, payload); }

 private:
  ProtoTypes types_;
  const ProtoType* file_ = nullptr;
};

// The payload is JSON already.  It is not validated against the schema.
class JsonPayloadSchema final : public PayloadSchema {
 public:
  static constexpr std::ptrdiff_t kValuesMax = 1'000'000;  // Limits the memory of the parser.

  std::string_view format() const override { return "json-schema"; }

  ClientResult<std::string> to_json(ByteView payload) const override {
    const auto precedes_value = [](char c) { return c == ',' || c == '[' || c == '{'; };
    if (payload.size() > kDecodedBytesMax || std::ranges::count_if(as_text(payload), precedes_value) > kValuesMax)
      return client_error("the record is too large");
    boost::json::parse_options options;
    options.max_depth = kSchemaDepthMax;
    boost::json::monotonic_resource memory;
    boost::system::error_code error;
    boost::json::parse(as_text(payload), error, &memory, options);
    if (error) return client_error("failed to read the JSON of the record: " + error.message());
    // Printing the parsed value would round numbers.
    std::string text(as_text(payload));
    std::erase_if(text, [](char c) { return c == '\n' || c == '\r'; });
    return text;
  }
};

}  // namespace

ParsedSchema parse_payload_schema(std::string_view type, std::span<const std::string> texts) {
  CHECK(!texts.empty());
  std::size_t bytes = 0;
  for (const std::string& text : texts) bytes += text.size();
  if (bytes > kSchemaBytesMax) return client_error(fmt::format("it has more than {} bytes", kSchemaBytesMax));
  if (type == "JSON") return std::make_shared<JsonPayloadSchema>();
  if (type == "PROTOBUF") {
    auto schema = std::make_shared<ProtobufSchema>();
    if (auto read = schema->read(texts); !read) return read.error();
    return schema;
  }
  if (type != "AVRO") return client_error("its type is none of AVRO, PROTOBUF and JSON");
  auto schema = std::make_shared<AvroSchema>();
  for (const std::string& text : texts)
    if (auto added = schema->add(text); !added) return added.error();
  return schema;
}

}  // namespace muir::server
