#include "auth/claims/claim_query.h"

#include <gmock/gmock.h>

// compat-tests/plugins/oauth compares the results of queries with those of the real library.
namespace muir::auth {
namespace {

using testing::HasSubstr;

std::string repeated(std::string_view text, std::size_t count) {
  std::string all;
  while (count-- > 0) all += text;
  return all;
}

TEST(ClaimQuery, NamesWhatItDoesNotSupport) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "at character 1: expected a path"},
      {"@.a = 1", "the operator = is not"},
      {"@.a all ['b']", "the operator all is not"},
      {"@..a", "at character 3: the deep scan"},
      {"@.a[0:2] size 2", "slices"},
      {"@['a','b'] size 2", "unions"},
      {"@.a.max() > 1", "functions"},
      {"$.a == 1", "expected a path with @"},
      {"@.a == {}", "expected a path with @"},
      {"@.a == 'b", "not closed"},
      {"@.a == '\\u12'", "escape"},
      {"(@.a", "expected )"},
      {"@[a]", "expected a quoted name"},
      {"@.a =~ /(?!b).*/", "RE2 rejects"},
      {"@.a =~ /b/x", "flags"},
  };
  for (const auto& [text, problem] : cases) EXPECT_THAT(parse_claim_filter(text).error(), HasSubstr(problem)) << text;
}

TEST(ClaimQuery, RejectsWhatJaywayReadsInAnotherWay) {
  for (const char* text : {"!@.a == 1", "@.a&&@.b", "@.a[?(@.b == 1)]", "@.a[3]", "@.a[*][0] size 1", "@.a == [1]",
                           "['b'] != @.a", "@.a =~ /[a-z&&b]/", "@.a =~ /[[:alpha:]]/", "@.a[*].length() == 1"})
    EXPECT_FALSE(parse_claim_filter(text)) << text;
}

TEST(ClaimQuery, LimitsTheText) {
  EXPECT_TRUE(parse_claim_query(repeated("a", kClaimQueryBytesMax)));
  EXPECT_THAT(parse_claim_query(repeated("a", kClaimQueryBytesMax + 1)).error(), HasSubstr("longer than"));
  for (const char* opening : {"(", "!", "@[?("})
    EXPECT_THAT(parse_claim_filter(repeated(opening, 4000)).error(), HasSubstr("nested more than"));
  const std::string patterns = repeated("@.a =~ /b/ || ", kClaimQueryPatternsMax);
  EXPECT_TRUE(parse_claim_filter(patterns + "@.a"));
  EXPECT_THAT(parse_claim_filter(patterns + "@.a =~ /b/").error(), HasSubstr("patterns"));
}

TEST(ClaimQuery, RejectsClaimsThatNeedTooManySteps) {
  const auto lists_of = [](std::size_t size) {
    boost::json::object claims;
    claims["a"].emplace_array().resize(size, 1);
    claims["b"].emplace_array().resize(size, 2);
    return claims;
  };
  const auto disjoint = parse_claim_filter("!(@.a anyof @.b)");
  EXPECT_TRUE(satisfies(lists_of(100), *disjoint));
  EXPECT_FALSE(satisfies(lists_of(1000), *disjoint));
}

}  // namespace
}  // namespace muir::auth
