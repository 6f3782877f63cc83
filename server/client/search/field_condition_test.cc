#include "server/client/search/field_condition.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

constexpr std::string_view kSearchedOrder = R"( {"skip": [{"id": "]}\""}, []], "id": 9007199254740993, "code": "007",
    "a.b": null, "none": [], "c\u0061fe": "Zo\u00eb", "items": [{}, {"price": 2.50}, {"price": "120"}],
    "paid" : true, "day": "2026-03-14"})";

TEST(FieldCondition, Matches) {
  for (const char* text : {"id", "$.id == 9007199254740993", "id>9007199254740992", "code=007", R"(code="007")",
                           R"(["a.b"]=null)", "cafe=Zoë", "cafe~oë", "items[1].price=2.5", "items.*.price>=100",
                           "paid=true", "paid!=false", "day<2026-04", "*=true"})
    EXPECT_TRUE(FieldCondition::parse(text, false)->matches(kSearchedOrder)) << text;
  EXPECT_TRUE(FieldCondition::parse("cafe=zOË", true)->matches(kSearchedOrder));
}

TEST(FieldCondition, DoesNotMatch) {
  for (const char* text :
       {"price", "id=9007199254740992", "code=7", "a.b", "none[0]", "none[*]", "cafe=zoë", "absent!=1",
        "items[0].price", "items[*].price>120", R"(paid="true")", "paid>0", "cafe>1", "id.x"})
    EXPECT_FALSE(FieldCondition::parse(text, false)->matches(kSearchedOrder)) << text;
}

TEST(FieldCondition, ANameOrAValueAppliesToEachElementOfAnArray) {
  constexpr std::string_view kJson = R"({"a": [[], {"b": [1, 2]}, {"b": [], "c": 3}], "d": [[4]], "e": 5})";
  for (const char* text : {"a.c", "a.b=2", "a.b>1", "a.b=[]", "a.b[0]=1", "d[0]=4", "*=5"})
    EXPECT_TRUE(FieldCondition::parse(text, false)->matches(kJson)) << text;
  for (const char* text : {"a.e", "a.b=3", "a.b[0]=2", "d=4", "a[1].c"})
    EXPECT_FALSE(FieldCondition::parse(text, false)->matches(kJson)) << text;
  EXPECT_FALSE(FieldCondition::parse("a=1", false)->matches(std::string(1'000'000, '[')));
}

TEST(FieldCondition, RejectsMalformedText) {
  std::string deep;
  for (std::size_t step = 0; step <= FieldCondition::kStepsMax; ++step) deep += ".a";
  for (const char* text : {"", "=1", "a..b", "a[1", "a b", "a!", "\"a", deep.c_str()})
    EXPECT_FALSE(FieldCondition::parse(text, false)) << text;
}

TEST(FieldExpression, AndBindsMoreTightlyThanOr) {
  for (const char* text : {"paid=true and code=007", "paid=false AND id>0 OR code=007", "id and paid=true",
                           R"(code="a and \" or b" or id)"})
    EXPECT_TRUE(FieldExpression::parse(text, false)->matches(kSearchedOrder)) << text;
  for (const char* text : {"paid=true and code=1", "code=1 or paid=true and id<0", "code=New York"})
    EXPECT_FALSE(FieldExpression::parse(text, false)->matches(kSearchedOrder)) << text;
}

TEST(FieldExpression, RejectsWhatItDoesNotUnderstand) {
  for (const char* text : {"", "a=1 && b=2", "a=1||b", "a=1 b=2", "a=1,b=2", "a=>1", "a<>1", "a===1", "a=~x", "a='x'",
                           "a=\"x", R"(a="x" "y")", "(a=1 or b=2)", "a=1 and", "or a=1", "a=1 or 2"})
    EXPECT_FALSE(FieldExpression::parse(text, false)) << text;
}

TEST(WithoutEscapes, KeepsWhatIsNoEscape) {
  EXPECT_EQ(without_escapes(R"(M\u00fcller \/ \ud83d\ude00 \" \q \u12 \)"), R"(Müller / 😀 " \q \u12 \)");
}

}  // namespace
}  // namespace muir::server
