#include "server/schemas/payload_schema.h"

#include "server/schemas/avro_schema.h"
#include "server/schemas/comparison.h"
#include "server/schemas/json_schema.h"
#include "server/schemas/proto_schema.h"

namespace muir::server {

namespace {

template <class Work>
SchemaResult<std::invoke_result_t<Work>> result_of(Work work) {
  try {
    return work();
  } catch (SchemaError& error) {
    return std::move(error);
  }
}

}  // namespace

SchemaResult<> PayloadSchema::check(ByteView payload) const {
  try {
    validate(payload);
    return {};
  } catch (SchemaError& error) {
    return std::move(error);
  }
}

SchemaResult<std::string> PayloadSchema::to_json(ByteView payload) const {
  return result_of([&] { return decode(payload); });
}

SchemaResult<std::string> PayloadSchema::from_json(std::string_view json, std::string_view message) const {
  return result_of([&] {
    std::string payload = encode(json, message);
    validate(as_bytes(payload));
    return payload;
  });
}

void PayloadSchema::compare_with(const PayloadSchema& writer, Comparison& comparison) const {
  try {
    if (format() != writer.format())
      reject_schema("the schema type changes between {} and {}", writer.format(), format());
    compare(writer, comparison);
  } catch (SchemaError& error) {
    comparison.problems.push_back(std::move(error.message));
  }
}

SchemaResult<PayloadSchemaPtr> parse_payload_schema(std::string_view type, std::span<const SchemaText> texts) {
  CHECK(!texts.empty());
  return result_of([&]() -> PayloadSchemaPtr {
    std::size_t bytes = 0;
    for (const SchemaText& one : texts) bytes += one.text.size();
    if (bytes > kSchemaBytesMax) reject_schema("it has more than {} bytes", kSchemaBytesMax);
    if (type == "JSON") return std::make_shared<JsonSchema>(texts);
    if (type == "PROTOBUF") return std::make_shared<ProtoSchema>(texts);
    if (type != "AVRO") reject_schema("its type is none of AVRO, PROTOBUF and JSON");
    return std::make_shared<AvroSchema>(texts);
  });
}

}  // namespace muir::server
