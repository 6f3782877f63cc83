#include "server/schemas/payload_schema.h"

#include <gmock/gmock.h>

#include "server/schemas/comparison.h"
#include "wire/codec/base64.h"

namespace muir::server {
namespace {

using namespace std::literals;
using ::testing::HasSubstr;

SchemaResult<PayloadSchemaPtr> parsed_as(std::string_view type, const std::string& schema) {
  const SchemaText text{"", schema};
  return parse_payload_schema(type, {&text, 1});
}

// Returns the JSON or the error.
std::string decoded_by(std::string_view type, const std::string& schema, std::string_view payload) {
  const auto parsed = parsed_as(type, schema);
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
  EXPECT_EQ(decoded_by("AVRO", R"({"type":"bytes","logicalType":"decimal","scale":"2"})", "\5"), R"("0.05")");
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
  for (int number = 1; number <= 20'000; ++number) wide += "M m=" + std::to_string(number) + ";";
  EXPECT_THAT(decoded_by("PROTOBUF", wide + "}", ""), HasSubstr("more than 20000"));
  EXPECT_EQ(decoded_by("PROTOBUF", "message M {\nint32 a 1; }", ""), "line 2: expected =");
}

TEST(JsonPayloads, NumbersKeepTheirDigits) {
  EXPECT_EQ(decoded_by("JSON", "{}", "[0.10,\n123456789012345678901234]"), "[0.10,123456789012345678901234]");
  EXPECT_THAT(decoded_by("JSON", "{}", std::string(200, '[')), HasSubstr("too deep"));
}

// Returns the JSON after encoding and decoding, or the error.
std::string written_by(std::string_view type, const std::string& schema, std::string_view json) {
  const auto payload = (*parsed_as(type, schema))->from_json(json);
  return payload ? decoded_by(type, schema, *payload) : payload.error().message;
}

TEST(AvroPayloads, LogicalTypesAreWrittenAsTheyAreShown) {
  for (const auto& [schema, json] :
       {std::pair(R"("fixed","name":"F","size":16,"logicalType":"uuid")", R"("00112233-4455-6677-8899-aabbccddeeff")"),
        {R"("fixed","name":"F","size":12,"logicalType":"duration")", R"({"months":1,"days":2,"milliseconds":3})"},
        {R"("fixed","name":"F","size":4,"logicalType":"decimal","scale":2)", R"("-1.28")"},
        {R"("bytes","logicalType":"big-decimal")", R"("12.80")"},
        {R"("long","logicalType":"local-timestamp-nanos")", R"("2026-03-14T09:26:53.000000001")"}})
    EXPECT_EQ(written_by("AVRO", R"({"type":)"s + schema + "}", json), json);
}

TEST(AvroPayloads, JsonGetsDefaultsAndLosesNothing) {
  const std::string schema = R"({"type":"record","name":"R","fields":[{"name":"a","type":["null","int"]},
      {"name":"b","type":"bytes","default":"\u00ff"}]})";
  EXPECT_EQ(written_by("AVRO", schema, R"({"a":{"int":1}})"), R"({"a":1,"b":"/w=="})");
  for (const char* json : {"{}", R"({"a":2147483648})", R"({"a":1.5})", R"({"a":"1"})"})
    EXPECT_THAT(written_by("AVRO", schema, json), HasSubstr("a: "));
  EXPECT_THAT(written_by("AVRO", schema, R"({"a":1,"c":1})"), HasSubstr("c: "));
  EXPECT_THAT(written_by("AVRO", R"({"type":"bytes","logicalType":"decimal","scale":1})", "0.25"),
              HasSubstr("does not fit"));
}

TEST(ProtobufPayloads, BuiltInTypesNeedNoReference) {
  const std::string schema = "message M { google.type.DayOfWeek d = 1; confluent.type.Decimal p = 2; }";
  EXPECT_EQ(decoded_by("PROTOBUF", schema, "\0\x08\5\x12\6\n\2\7\xcf\x18\2"sv), R"({"d":"FRIDAY","p":"19.99"})");
  EXPECT_EQ(written_by("PROTOBUF", schema, R"({"p":"-0.50"})"), R"({"p":"-0.50"})");
}

TEST(ProtobufComparison, NamesWhatCannotBeRead) {
  constexpr const char* kChanges[][3] = {
      {"int32 a = 1; string b = 2;", "E renamed = 1; enum E { Z = 0; } message N {} bool c = 3;", ""},
      {"oneof o { int32 a = 1; int32 b = 2; }", "oneof o { int32 a = 1; int32 c = 3; } int32 b = 2;", ""},
      {"oneof o { int32 a = 1; } string b = 2;", "oneof p { bytes b = 2; }", ""},
      {"message N {}", "", "M.N: "},
      {"", "required int32 a = 1;", "M.a: "},
      {"required int32 a = 1;", "", "M.a: "},
      {"int32 a = 1;", "sint32 a = 1;", "M.a: "},
      {"map<int32, M> a = 1;", "repeated M a = 1;", "M.a: "},
      {"map<int32, M> a = 1;", "map<int32, bool> a = 1;", "M.AEntry.value: "},
      {"optional int32 a = 1;", "repeated int32 a = 1;", "M.a: "},
      {"oneof o { int32 a = 1; int32 b = 2; }", "oneof o { int32 a = 1; }", "M.b: "},
      {"int32 a = 1; int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }", "M.b: "},
      {"", "} package p; message N {", "the package"}};
  for (const auto& [before, after, words] : kChanges) {
    const auto parsed = [](const char* body) { return *parsed_as("PROTOBUF", "message M {"s + body + "}"); };
    Comparison comparison;
    parsed(after)->compare_with(*parsed(before), comparison);
    EXPECT_EQ(comparison.problems.empty(), *words == '\0') << after;
    EXPECT_THAT(comparison.problems, ::testing::Each(::testing::StartsWith(words)));
  }
}

}  // namespace
}  // namespace muir::server
