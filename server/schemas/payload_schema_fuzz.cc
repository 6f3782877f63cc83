// Any bytes as a schema, as a change to a schema, as a payload and as JSON to be encoded.
// fuzz runs: 20000
#include <boost/json/parse.hpp>
#include <fuzzer/FuzzedDataProvider.h>

#include "server/schemas/comparison.h"
#include "server/schemas/payload_schema.h"
#include "wire/codec/base64.h"

namespace muir::server {
namespace {

constexpr std::string_view kFuzzedTypes[] = {"AVRO", "PROTOBUF", "JSON"};
constexpr std::string_view kFuzzedSchemas[] = {
    R"({"type":"record","name":"a.R","fields":[{"name":"f","type":["null","boolean","float","double","string","R",
    {"type":"array","items":"R"},{"type":"map","values":"R"},{"type":"enum","name":"E","symbols":["A"]},
    {"type":"fixed","name":"F","size":2},{"type":"bytes","logicalType":"decimal","scale":2},
    {"type":"int","logicalType":"date"},{"type":"long","logicalType":"timestamp-millis"}]}]})",
    R"(syntax = "proto3"; package p; message M { M a = 1; repeated sint64 b = 2 [packed = true]; repeated float c = 3;
    map<string, M> d = 4; oneof o { E e = 5; bytes f = 6; } google.protobuf.Timestamp g = 7; /* c */
    google.protobuf.Value h = 8; enum E { A = 0; } message N { repeated double i = 1; }
    google.protobuf.Any j = 9 [(confluent.field_meta) = { tags: ["\x41"] }]; reserved 10 to 12; }
    import "google/protobuf/timestamp.proto"; import "google/protobuf/struct.proto"; import "google/protobuf/any.proto";
    service S { rpc G (stream M) returns (M); })",
    R"({"$schema":"/draft/2020","$id":"a/b","properties":{"a":{"$ref":"#"},"b":{"$ref":"../a/b#/$defs/%61"}},
    "$defs":{"a":{"oneOf":[{"enum":[1.5,"x"]},{"type":"array","prefixItems":[{"multipleOf":2}],"uniqueItems":true}]}},
    "patternProperties":{"^c(?<n>[^\\s\\u00e9]{1,2})?":{"not":{"maxLength":2}}},
    "if":{"required":["a"]},"unevaluatedProperties":false})"};

void check_fuzzed_json(const std::string& text) {
  boost::json::parse_options options;
  options.max_depth = 4 * kSchemaDepthMax;
  boost::system::error_code error;
  boost::json::parse(text, error, {}, options);
  CHECK(!error && text.find('\n') == std::string::npos);
}

SchemaResult<PayloadSchemaPtr> parse_fuzzed(std::size_t type, std::string_view text) {
  const SchemaText one{"", std::string(text)};
  return parse_payload_schema(kFuzzedTypes[type], {&one, 1});
}

void fuzz_schema(FuzzedDataProvider& input) {
  using enum PayloadSchema::Form;
  const auto type = input.ConsumeIntegralInRange<std::size_t>(0, 2);
  const PayloadSchemaPtr original = *parse_fuzzed(type, kFuzzedSchemas[type]);
  const int change = input.ConsumeIntegralInRange(0, 2);
  const bool is_descriptor = type == 1 && input.ConsumeBool();
  std::string schema(kFuzzedSchemas[type]);
  if (is_descriptor) schema = as_text(*wire::from_base64(original->text(serialized)));
  const std::string text = change == 0 ? "" : input.ConsumeRandomLengthString();
  if (change == 1) schema.replace(input.ConsumeIntegralInRange<std::size_t>(0, schema.size()), text.size(), text);
  if (change == 2) schema = text;
  const auto result = parse_fuzzed(type, is_descriptor ? wire::to_base64(as_bytes(schema)) : schema);
  if (!result) return;
  const PayloadSchema& parsed = **result;
  std::ignore = parse_fuzzed(type, parsed.text(input.PickValueInArray({stored, normalized, serialized, resolved})));
  Comparison comparison;
  parsed.compare_with(*original, comparison);
  original->compare_with(parsed, comparison);
  const std::string payload = input.ConsumeRemainingBytesAsString();
  std::ignore = parsed.check(as_bytes(payload));
  parsed.record_name(as_bytes(payload));
  const auto decoded = parsed.to_json(as_bytes(payload));
  if (decoded) check_fuzzed_json(*decoded);
  std::ignore = parsed.from_json(decoded ? *decoded : payload);
}

}  // namespace
}  // namespace muir::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  FuzzedDataProvider input(data, size);
  muir::server::fuzz_schema(input);
  return 0;
}
