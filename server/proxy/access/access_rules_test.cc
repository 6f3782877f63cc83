#include "server/proxy/access/access_rules.h"

#include <gmock/gmock.h>

#include "auth/acl/authorizer.h"
#include "server/proxy/access/acl_rule.h"

namespace muir::server {
namespace {

using auth::Operation;
using auth::ResourceType;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

bool allows(const MetadataImage& image, const std::string& user, Operation operation, const auth::Resource& resource,
            std::string_view host = "10.0.0.1") {
  const auth::Principal principal{"User", user};
  const auth::Authorizer authorizer(auth::Authorizer::Settings{});
  return authorizer.decide(image.acls.index(), {principal, host}, operation, resource).is_allowed;
}

std::string error_of(const std::string& key, const std::string& value) {
  return read_access_rules({{key, value}}).error().message;
}

TEST(AccessRules, ARuleStandsForEveryCombination) {
  const auto image =
      read_access_rules({{"acl.a", "allow User:alice User:bob to read, write on topic:orders topic:logs-* cluster"},
                         {"acl.again", "allow User:bob to READ on topic:orders"},
                         {"acl.b", "deny User:* to write on topic:* from 10.1.0.0/16 ::1"}});
  ASSERT_TRUE(image) << image.error().message;
  EXPECT_EQ(image->acls.index().size(), 14);
  EXPECT_TRUE(allows(*image, "bob", Operation::WRITE, {ResourceType::TOPIC, "logs-eu"}));
  EXPECT_FALSE(allows(*image, "bob", Operation::READ, {ResourceType::TOPIC, "orders-eu"}));
  EXPECT_FALSE(allows(*image, "carol", Operation::READ, {ResourceType::TOPIC, "orders"}));
  EXPECT_FALSE(allows(*image, "bob", Operation::WRITE, {ResourceType::TOPIC, "orders"}, "10.1.2.3"));
  EXPECT_FALSE(allows(*image, "bob", Operation::WRITE, {ResourceType::TOPIC, "orders"}, "0:0:0:0:0:0:0:1"));
}

TEST(AccessRules, QuotesKeepSpacesCommasAndStars) {
  const auto image = read_access_rules(
      {{"acl.a", R"(allow "User:CN=a b,O=""x""" to all on "group:star*" "group:my app"* transactional-id:t)"}});
  ASSERT_TRUE(image) << image.error().message;
  const std::string user = R"(CN=a b,O="x")";
  EXPECT_TRUE(allows(*image, user, Operation::READ, {ResourceType::GROUP, "star*"}));
  EXPECT_FALSE(allows(*image, user, Operation::READ, {ResourceType::GROUP, "stars"}));
  EXPECT_TRUE(allows(*image, user, Operation::READ, {ResourceType::GROUP, "my apple"}));
  EXPECT_TRUE(allows(*image, user, Operation::WRITE, {ResourceType::TRANSACTIONAL_ID, "t"}));
}

TEST(AccessRules, AnErrorNamesTheKeyAndTheCause) {
  const std::pair<std::string, std::string> kAcls[] = {
      {"", "expected `allow|deny"},
      {"permit User:a to read on cluster", "expected `allow|deny"},
      {"allow User:a read topic:t", "expected `allow|deny"},
      {"allow to read on topic:t", "expected `allow|deny"},
      {"allow User:a to read on topic:t from", "expected `allow|deny"},
      {"allow alice to read on topic:t", "`alice` is not a principal"},
      {"deny User:a,User:b to read on topic:t", "has a comma"},
      {"deny User:a to read on topic:a,topic:b", "has a comma"},
      {"deny User:a to read on topic:*-eu", "a * before its end"},
      {"allow User:a to any on topic:t", "`any` is not an operation"},
      {"allow User:a to read on topic:", "`topic:` is not a resource"},
      {"allow User:a to read on cluster:other", "is not a resource"},
      {"deny User:a to read on topic:t from example.com", "is not an IP address"},
      {"deny User:a to read on topic:t from 10.0.0.0/33", "is not an IP address"},
      {"allow \"User:a to read on topic:t", "quote is not closed"}};
  for (const auto& [rule, cause] : kAcls)
    EXPECT_THAT(error_of("acl.x", rule), AllOf(StartsWith("acl.x: "), HasSubstr(cause))) << rule;

  const std::pair<std::string, std::string> kQuotas[] = {
      {"user=a", "expected user=NAME"},
      {"producer_byte_rate=1", "expected user=NAME"},
      {"user=a ip=10.0.0.1 producer_byte_rate=1", "expected user=NAME"},
      {"user=a user=b producer_byte_rate=1", "user is given twice"},
      {"user=a producer_byte_rate", "is not KEY=VALUE"},
      {"user=a producer_byte_rate=1MB", "must be a number"},
      {"user=a producer_byte_rate=nan", "must be a number"},
      {"user=a connection_creation_rate=1", "is not a quota of this entity"},
      {"user=a controller_mutation_rate=1", "only a broker"},
      {"ip=example.com connection_creation_rate=1", "is not an IP address"}};
  for (const auto& [rule, cause] : kQuotas)
    EXPECT_THAT(error_of("quota.x", rule), AllOf(StartsWith("quota.x: "), HasSubstr(cause))) << rule;
}

TEST(AccessRules, LimitsTheAclsOfOneRule) {
  std::string principals, topics;
  for (int i = 0; i <= 100; ++i) {
    principals += " User:u" + std::to_string(i);
    topics += " topic:t" + std::to_string(i);
  }
  EXPECT_THAT(error_of("acl.x", "allow" + principals + " to read on" + topics),
              HasSubstr(std::to_string(kAclsPerRuleMax)));
}

TEST(AccessRules, AnErrorNeverContainsThePassword) {
  for (const char* value :
       {"SCRAM-SHA-256=[name=a,password=top,hunter2]", "SCRAM-SHA-256=[name=a,password=top,hunter2=x]", "hunter2=x",
        "hunter2", "SCRAM-SHA-256=[name=a,password=x,iterations=hunter2]", "SCRAM-SHA-256=[password=hunter2]",
        "SCRAM-SHA-256=[name=a,password=x,salt=hunter2!]", "SCRAM-SHA-256=[name=a,password=hunter2"})
    EXPECT_THAT(error_of("scram.a", value), AllOf(StartsWith("scram.a: "), Not(HasSubstr("hunter2")))) << value;
}

TEST(AccessRules, AnErrorNamesAMissingPartOrALimitOfAUser) {
  EXPECT_THAT(error_of("scram.a", "SCRAM-SHA-256=[password=x]"), HasSubstr("You must supply 'name'"));
  EXPECT_THAT(error_of("scram.a", "SCRAM-SHA-256=[name=a,password=x,iterations=1]"), HasSubstr(">= 4096"));
}

TEST(AccessRules, SaltsStayTheSameUnlessTheSecretChanges) {
  ConfigMap keys{{"scram.a", "SCRAM-SHA-512=[name=alice,password=x]"},
                 {"scram.b", "SCRAM-SHA-512=[name=bob,password=x]"},
                 {"scram.c", "SCRAM-SHA-512=[name=carol,password=x,salt=YWJj]"}};
  const auto salt = [&keys](const char* user) {
    return (*read_access_rules(keys)->scram.all().find(ScramKey{2, user}))->salt;
  };
  const OwnedBytes first = salt("alice");
  EXPECT_EQ(salt("alice"), first);
  EXPECT_NE(salt("bob"), first);
  keys["scram.secret"] = "something long";
  EXPECT_NE(salt("alice"), first);
  const OwnedBytes given = salt("carol");
  EXPECT_EQ(as_text(given), "abc");
}

TEST(AccessRules, RefusesTwoValuesForOneThing) {
  const std::string user = "SCRAM-SHA-256=[name=a,password=x]", quota = "user=a producer_byte_rate=1";
  EXPECT_THAT(read_access_rules({{"scram.a", user}, {"scram.b", user}}).error().message, HasSubstr("another key"));
  EXPECT_THAT(read_access_rules({{"quota.a", quota}, {"quota.b", quota}}).error().message, HasSubstr("another key"));
}

TEST(AccessRules, ReadsQuotas) {
  const auto image =
      read_access_rules({{"quota.a", "user=alice client-id=<default> producer_byte_rate=1000 request_percentage=2.5"}});
  ASSERT_TRUE(image) << image.error().message;
  const auto* quotas = image->client_quotas.all().find(ClientQuotaEntity{{"user", "alice"}, {"client-id", {}}});
  ASSERT_NE(quotas, nullptr);
  EXPECT_EQ(**quotas, (ClientQuotas{{"producer_byte_rate", 1000}, {"request_percentage", 2.5}}));
}

TEST(AccessRules, RefusesTenantSettingsThatNeedABroker) {
  EXPECT_TRUE(check_enforceable_in_proxy({.limits = {.topics = 1, .partitions = 1, .mutations_per_second = 1}}));
  EXPECT_THAT(check_enforceable_in_proxy({.is_encrypted = true}).error().message, HasSubstr("encrypted"));
  EXPECT_THAT(check_enforceable_in_proxy({.limits = {.stored_bytes = 1}}).error().message,
              HasSubstr("max.stored.bytes"));
  EXPECT_THAT(check_enforceable_in_proxy({.limits = {.state_bytes = 1}}).error().message, HasSubstr("max.state.bytes"));
}

}  // namespace
}  // namespace muir::server
