#include <gmock/gmock.h>

#include "server/cli/records/json_record.h"
#include "server/cli/records/pack_format.h"
#include "server/cli/records/record_format.h"
#include "server/cli/records/record_line.h"
#include "server/client/records/offset_choice.h"

namespace muir::server {
namespace {

using ::testing::HasSubstr;

wire::RecordView example() {
  wire::RecordView record;
  record.offset = Offset{42};
  record.timestamp = 1700000000000;
  record.key = as_bytes("k");
  record.value = as_bytes("value");
  return record;
}

std::string printed(std::string_view format, const wire::RecordView& record) {
  const auto parsed = RecordFormat::parse(format);
  EXPECT_TRUE(parsed) << parsed.error().message;
  std::string text;
  parsed->print("topic", 3, record, as_text(record.key.value_or(ByteView())), as_text(*record.value), text);
  return text;
}

TEST(RecordFormat, PrintsEachField) {
  EXPECT_EQ(printed("%t-%p@%o %T %K:%k %S:%s%%\\n", example()), "topic-3@42 1700000000000 1:k 5:value%\n");
}

TEST(RecordFormat, PrintsNullAsEmptyTextWithSizeMinusOne) {
  wire::RecordView record = example();
  record.key = std::nullopt;
  record.value = as_bytes("");
  EXPECT_EQ(printed("[%k|%K|%s|%S]", record), "[|-1||0]");
}

TEST(RecordFormat, ReadsEscapes) { EXPECT_EQ(printed("\\t\\\\\\x41\\x7", example()), "\t\\A\x07"); }

TEST(RecordFormat, NamesTheUnknownToken) {
  EXPECT_THAT(RecordFormat::parse("%s %q").error().message, HasSubstr("%q"));
  EXPECT_THAT(RecordFormat::parse("%s \\q").error().message, HasSubstr("\\q"));
  EXPECT_THAT(RecordFormat::parse("100%").error().message, HasSubstr("%"));
}

TEST(Delimiter, KeepsABackslashThatBeginsNoEscape) {
  EXPECT_EQ(unescape_delimiter(R"(\t\r\n\x41\|\x\)"), "\t\r\nA\\|\\x\\");
}

TEST(PackFormat, ReadsBothByteOrdersAndChecksTheSize) {
  EXPECT_EQ(*PackFormat::parse("h <h B$")->unpack("\xff\xfe\xfe\xff\xff"), "-2 -2 255");
  EXPECT_FALSE(PackFormat::parse("i")->unpack("abc"));
  EXPECT_FALSE(PackFormat::parse("h$")->unpack("abc"));
}

TEST(JsonRecord, KeepsTheSpellingOfAValueThatIsNoString) {
  const auto record = JsonRecord::parse(R"( { "key" : 1.50 , "value" : {"key": [1e2, "}"]} } )");
  ASSERT_TRUE(record) << record.error().message;
  EXPECT_EQ(record->key, "1.50");
  EXPECT_EQ(record->value, R"({"key": [1e2, "}"]})");
}

TEST(JsonRecord, LimitsTheDepth) {
  const std::size_t depth = JsonRecord::kDepthMax;
  EXPECT_FALSE(JsonRecord::parse(R"({"value":)" + std::string(depth, '[') + std::string(depth, ']') + "}"));
}

TEST(RecordLine, SplitsKeyAndValueAtTheFirstDelimiter) {
  const RecordLine line{.key = "fixed", .key_delimiter = ":"};
  const auto record = line.read("a:b:c");
  EXPECT_EQ(as_text(*record.key), "a");
  EXPECT_EQ(as_text(*record.value), "b:c");
  EXPECT_EQ(as_text(*line.read("without").key), "fixed");
}

TEST(RecordLine, WritesNullOnlyIfEmptyIsNull) {
  EXPECT_TRUE(RecordLine{.key_delimiter = ":"}.read("key:").value.has_value());
  EXPECT_FALSE((RecordLine{.key_delimiter = ":", .empty_is_null = true}).read("key:").value.has_value());
}

TEST(RecordHeaderArgument, NeedsANameButNoValue) {
  EXPECT_EQ(as_text(*read_header("a=b=c")->value), "b=c");
  EXPECT_FALSE(read_header("a")->value.has_value());
  EXPECT_TRUE(read_header("a=")->value.has_value());
  EXPECT_FALSE(read_header("=b"));
  EXPECT_FALSE(read_header(""));
}

TEST(OffsetChoice, ReadsEveryForm) {
  using enum OffsetChoice::Kind;
  const std::tuple<const char*, OffsetChoice::Kind, std::int64_t> forms[] = {
      {"beginning", beginning, 0}, {"end", end, 0},       {"stored", stored, 0},
      {"17", offset, 17},          {"-5", before_end, 5}, {"s@1700000000000", timestamp, 1700000000000}};
  for (const auto& [text, kind, value] : forms) {
    const auto choice = OffsetChoice::parse(text);
    ASSERT_TRUE(choice) << text;
    EXPECT_EQ(choice->kind, kind) << text;
    EXPECT_EQ(choice->value, value) << text;
  }
}

TEST(OffsetChoice, NamesTheInvalidOffset) {
  for (const char* text : {"", "-", "s@", "newest", "1x", "--1", "99999999999999999999"}) {
    const auto choice = OffsetChoice::parse(text);
    ASSERT_FALSE(choice) << text;
    EXPECT_THAT(choice.error().message, HasSubstr("\"" + std::string(text) + "\""));
  }
}

}  // namespace
}  // namespace muir::server
