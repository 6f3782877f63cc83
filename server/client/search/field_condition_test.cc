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
  EXPECT_TRUE(FieldCondition::parse("cafe=zOë", true)->matches(kSearchedOrder));
}

TEST(FieldCondition, DoesNotMatch) {
  for (const char* text :
       {"price", "id=9007199254740992", "code=7", "a.b", "none[0]", "none[*]", "cafe=zoë", "absent!=1",
        "items[0].price", "items[*].price>120", R"(paid="true")", "paid>0", "cafe>1", "id.x"})
    EXPECT_FALSE(FieldCondition::parse(text, false)->matches(kSearchedOrder)) << text;
}

TEST(FieldCondition, RejectsMalformedText) {
  std::string deep;
  for (std::size_t step = 0; step <= FieldCondition::kStepsMax; ++step) deep += ".a";
  for (const char* text : {"", "=1", "a..b", "a[1", "a b", "a!", "\"a", deep.c_str()})
    EXPECT_FALSE(FieldCondition::parse(text, false)) << text;
}

}  // namespace
}  // namespace muir::server
