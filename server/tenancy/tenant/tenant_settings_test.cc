#include "server/tenancy/tenant/tenant_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/tenancy/tenant/translation_testing.h"

namespace muir::server {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

std::string problem(const std::string& key, const std::string& value) {
  const auto parsed = TenantSettings::parse("acme", {{key, value}, {"secret", "the secret of a test"}});
  return parsed ? "" : parsed.error().message;
}

TEST(TenantSettings, ReadsEachKindOfValue) {
  const TenantSettings settings = make_tenant("acme", {{"listeners", "one, two"},
                                                       {"principals", "User:CN=a,O=b; User:c;"},
                                                       {"max.topics", " 0 "},
                                                       {"state", "suspended"},
                                                       {"encryption", "TRUE"},
                                                       {"topic.retention.ms", "5"}})
                                      ->settings();
  EXPECT_THAT(settings.listeners, ElementsAre("ONE", "TWO"));
  EXPECT_TRUE(settings.principals == (std::vector<auth::Principal>{{"User", "CN=a,O=b"}, {"User", "c"}}));
  EXPECT_EQ(settings.limits.topics, 0);
  EXPECT_EQ(settings.limits.partitions, std::nullopt);
  EXPECT_EQ(settings.state, TenantState::suspended);
  EXPECT_TRUE(settings.is_encrypted);
  EXPECT_EQ(settings.topic_defaults, (ConfigMap{{"retention.ms", "5"}}));
}

TEST(TenantSettings, AnInvalidValueIsNamedWithItsKey) {
  const ConfigMap invalid{{"max.topics", "-1"},    {"max.stored.bytes", "1GB"},
                          {"weight", "1000001"},   {"max.connections", "99999999999999999999"},
                          {"show.racks", "yes"},   {"principals", "alice"},
                          {"server.names", "*.x"}, {"advertised.host", "{node}.{node}.x"},
                          {"state", "paused"},     {"default.replication.factor", "32768"}};
  for (const auto& [key, value] : invalid) EXPECT_THAT(problem(key, value), AllOf(HasSubstr(key), HasSubstr(value)));
  EXPECT_THAT(problem("max.topic", "1"), HasSubstr("did you mean max.topics?"));
}

TEST(TenantSettings, AShortSecretIsRefusedAndNotQuoted) {
  EXPECT_THAT(problem("secret", "hunter2"), AllOf(HasSubstr("at least 16"), Not(HasSubstr("hunter2"))));
}

TEST(TenantSettings, NoNameCanContainTheEndOfAPrefix) {
  const std::string longest(TenantSettings::kNameBytesMax, 'a');
  for (const std::string& name : {std::string("a"), std::string("a-1"), longest})
    EXPECT_TRUE(check_tenant_name(name)) << name;
  for (const char* name : {"", "a_", "a_aes", "a.b", "A", "1a", "-a", "a%5f", "\xc3\xa4"})
    EXPECT_FALSE(check_tenant_name(name)) << name;
  EXPECT_FALSE(check_tenant_name(longest + "a"));
  EXPECT_FALSE(check_tenant_name(std::string_view("a\0b", 3)));
}

TEST(TenantSettings, OnlyThePrefixTellsThatATopicIsEncrypted) {
  EXPECT_EQ(encrypted_tenant_of(tenant_prefix("acme", true) + "t"), "acme");
  for (const char* stored : {"acme___aes_t", "acme__x_aes_t", "_aes_t", "Acme_aes_t", "acme"})
    EXPECT_EQ(encrypted_tenant_of(stored), "") << stored;
}

TEST(TenantSettings, TheKeysOfAFileAreGroupedByTenant) {
  const auto tenants =
      tenant_keys_in({{"muir.tenant.a.max.topics", "1"}, {"muir.tenant.b", "2"}, {"muir.tenants.listeners", "X"}});
  EXPECT_EQ(tenants, (decltype(tenants){{"a", {{"max.topics", "1"}}}, {"b", {{"", "2"}}}}));
}

}  // namespace
}  // namespace muir::server
