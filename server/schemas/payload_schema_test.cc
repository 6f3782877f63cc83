#include "server/schemas/payload_schema.h"

#include <gmock/gmock.h>

#include "wire/codec/base64.h"

namespace muir::server {
namespace {

using namespace std::literals;
using ::testing::HasSubstr;

// Returns the JSON or the error.
std::string decoded_by(std::string_view type, const std::string& schema, std::string_view payload) {
  const auto parsed = parse_payload_schema(type, {&schema, 1});
  const auto text = parsed ? (*parsed)->to_json(as_bytes(payload)) : parsed.error();
  return text ? *text : text.error().message;
}

TEST(AvroPayloads, BlocksMayHaveSizes) {
  EXPECT_EQ(decoded_by("AVRO", R"({"type":"array","items":"int"})", "\3\4\2\1\2\6\0"sv), "[1,-1,3]");
}

TEST(AvroPayloads, ScalarsAreReadable) {
  EXPECT_EQ(decoded_by("AVRO", R"({"type":"long","logicalType":"timestamp-micros"})", "\1"),
            R"("1969-12-31T23:59:59.999999Z")");
  EXPECT_EQ(decoded_by("AVRO", R"({"type":"fixed","name":"D","size":2,"logicalType":"decimal","scale":3})", "\xff\xfb"),
            R"("-0.005")");
  EXPECT_EQ(decoded_by("AVRO", R"("float")", "\0\0\xc0\x7f"sv), R"("NaN")");
  EXPECT_EQ(decoded_by("AVRO", R"("string")", "\6\"\n\xff"), "\"\\\"\\n\uFFFD\"");
  EXPECT_EQ(decoded_by("AVRO", R"("bytes")", "abc"), R"("YWJj")");
}

TEST(AvroPayloads, MismatchesAreErrors) {
  EXPECT_THAT(decoded_by("AVRO", R"("int")", "\2\2"), HasSubstr("longer than"));
  EXPECT_THAT(decoded_by("AVRO", R"(["null"])", "\1"), HasSubstr("no such branch"));
  EXPECT_THAT(decoded_by("AVRO", R"("Other")", ""), HasSubstr("Other is not defined"));
  EXPECT_THAT(decoded_by("AVRO", R"({"type":"record","name":"a.R","fields":[{"name":"r","type":"R"}]})", ""),
              HasSubstr("too deeply"));
}

TEST(ProtobufPayloads, OptionsCommentsAndServicesAreSkipped) {
  const std::string schema = R"(edition = "2023"; option (a) = { b: "};" }; /* message X {} */
      service S { rpc Get(M) returns (M) {} }
      message M { reserved 5 to 9; // }
        sint32 n = 0x2 [(x) = { y: [1] }, json_name = 'a;']; other.Type t = 3; string absent = 4; };)";
  EXPECT_EQ(decoded_by("PROTOBUF", schema, "\0\x10\1\x1a\1a\x38\7\x10\3"sv), R"({"n":-2,"t":"YQ==","7":7})");
}

TEST(ProtobufPayloads, RepeatedValuesMayBePackedAndMessagesAreMerged) {
  const std::string schema = R"(syntax = "proto3"; message M { repeated int64 n = 1; M m = 2; bool b = 3; })";
  EXPECT_EQ(decoded_by("PROTOBUF", schema, "\0\x12\4\n\2\1\2\x12\2\x08\3"sv),
            R"({"n":[],"m":{"n":["1","2","3"],"b":false},"b":false})");
  EXPECT_THAT(decoded_by("PROTOBUF", schema, "\0\x1a\0"sv), HasSubstr("field b has another type"));
  EXPECT_THAT(decoded_by("PROTOBUF", schema, "\2\2"), HasSubstr("does not have"));
  EXPECT_THAT(decoded_by("PROTOBUF", schema, "\0\x12\5"sv), HasSubstr("malformed"));
}

TEST(ProtobufPayloads, MapsHaveTwoSpellings) {
  for (const char* schema :
       {"message M { map<int32, string> m = 1; }",
        "message M { repeated E m = 1; message E { option map_entry = true; int32 key = 1; string value = 2; } }"})
    EXPECT_EQ(decoded_by("PROTOBUF", schema, "\0\n\5\x08\7\x12\1x"sv), R"({"m":{"7":"x"}})");
}

TEST(ProtobufPayloads, TheSchemaMayBeADescriptor) {
  EXPECT_EQ(decoded_by("PROTOBUF", wire::to_base64(as_bytes("\x22\x0c\n\1M\x12\7\n\1n\x18\1\x28\5")), "\0\x08\7"sv),
            R"({"n":7})");
}

TEST(ProtobufPayloads, DepthAndSizeAreLimited) {
  std::string nested, wide = "message M {";
  for (int depth = 0; depth <= kSchemaDepthMax; ++depth)
    nested.insert(0, {'\n', static_cast<char>(nested.size() | 0x80), static_cast<char>(nested.size() >> 7)});
  EXPECT_THAT(decoded_by("PROTOBUF", "message M { M m = 1; }", '\0' + nested), HasSubstr("too deeply"));
  for (int number = 1; number < 20'000; ++number) wide += "M m=" + std::to_string(number) + ";";
  EXPECT_THAT(decoded_by("PROTOBUF", wide + "}", ""), HasSubstr("more than 20000"));
  EXPECT_EQ(decoded_by("PROTOBUF", "message M {\nint32 a 1; }", ""), "line 2: expected =");
}

TEST(JsonPayloads, NumbersKeepTheirDigits) {
  EXPECT_EQ(decoded_by("JSON", "{}", "[0.10,\n123456789012345678901234]"), "[0.10,123456789012345678901234]");
  EXPECT_THAT(decoded_by("JSON", "{}", std::string(200, '[')), HasSubstr("too deep"));
}

}  // namespace
}  // namespace muir::server
