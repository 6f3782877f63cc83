// Any bytes as a schema, as a change to a schema, as a payload and as an internal record: the result is an error or
// JSON.
#include <boost/json/parse.hpp>
#include <fuzzer/FuzzedDataProvider.h>

#include "server/client/schemas/internal_records.h"
#include "server/client/schemas/record_decoder.h"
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
    google.protobuf.Value h = 8; enum E { A = 0; } message N { repeated double i = 1; } })",
    "{}"};

void check_fuzzed_json(const std::string& text) {
  boost::json::parse_options options;
  options.max_depth = 4 * kSchemaDepthMax;
  boost::system::error_code error;
  boost::json::parse(text, error, {}, options);
  CHECK(!error && text.find('\n') == std::string::npos);
}

void fuzz_schema(FuzzedDataProvider& input) {
  const auto type = input.ConsumeIntegralInRange<std::size_t>(0, 2);
  const int change = input.ConsumeIntegralInRange(0, 3);
  std::string schema(kFuzzedSchemas[type]);
  const std::string text = change == 0 ? "" : input.ConsumeRandomLengthString();
  if (change == 1) schema.replace(input.ConsumeIntegralInRange<std::size_t>(0, schema.size()), text.size(), text);
  if (change == 2) schema = text;
  if (change == 3) schema = wire::to_base64(as_bytes(text));
  const auto parsed = parse_payload_schema(kFuzzedTypes[type], {&schema, 1});
  if (!parsed) return;
  if (const auto decoded = (*parsed)->to_json(as_bytes(input.ConsumeRemainingBytesAsString())))
    check_fuzzed_json(*decoded);
}

void fuzz_internal_record(FuzzedDataProvider& input) {
  using namespace internal_records;
  const RecordDecoder decoder(input.PickValueInArray({kOffsets, kTransactions, kShareState, kRemoteLog}), nullptr);
  const std::string key = '\0' + input.ConsumeRandomLengthString(), value = input.ConsumeRemainingBytesAsString();
  const wire::RecordView record{.key = as_bytes(key), .value = as_bytes(value)};
  for (const DecodedField& decoded : {decoder.key(record), decoder.value(record)})
    if (decoded.is_decoded()) check_fuzzed_json(decoded.json);
}

}  // namespace
}  // namespace muir::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  FuzzedDataProvider input(data, size);
  (input.ConsumeBool() ? muir::server::fuzz_internal_record : muir::server::fuzz_schema)(input);
  return 0;
}
