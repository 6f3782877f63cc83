#include "auth/claims/claim_rules.h"

#include <gmock/gmock.h>

#include "auth/claims/claim_values.h"

namespace muir::auth {
namespace {

using testing::ElementsAre;

ClaimRules rules_with_groups() {
  ClaimRules rules;
  rules.groups = *parse_claim_query("$.realm.roles");
  return rules;
}

TEST(ClaimRules, KeepWhatAnAuthorizerNeeds) {
  const auto claims =
      parse_claims(R"({"typ":"Bearer","sub":"a","iat":1,"exp":2,"scope":"x y","realm":{"roles":"r, q,,r"}})");
  const auto token = judge_jwt_claims(*claims, rules_with_groups(), 2000);
  ASSERT_TRUE(token) << token.error();
  EXPECT_EQ(token->principal_name, "a");
  EXPECT_EQ(token->issued_at_ms, 1000);
  EXPECT_EQ(token->expires_at_ms, 2000);
  EXPECT_THAT(token->scopes, ElementsAre("x", "y"));
  EXPECT_THAT(token->groups, ElementsAre("q", "r"));
  EXPECT_FALSE(judge_jwt_claims(*claims, rules_with_groups(), 2001));
}

TEST(ClaimRules, TakeMissingGroupsFromUserInfo) {
  const auto user_info = parse_claims(R"({"sub":"b","realm":{"roles":["r",7]}})");
  const auto token =
      judge_introspection(*parse_claims(R"({"active":true,"exp":2})"), &*user_info, rules_with_groups(), 0);
  ASSERT_TRUE(token) << token.error();
  EXPECT_THAT(token->groups, ElementsAre("7", "r"));
}

TEST(ClaimRules, RejectAnEmptyName) {
  EXPECT_THAT(judge_jwt_claims(*parse_claims(R"({"typ":"Bearer","sub":"","exp":2})"), {}, 0).error(),
              testing::HasSubstr("names no user"));
}

}  // namespace
}  // namespace muir::auth
