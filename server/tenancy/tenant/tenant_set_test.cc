#include "server/tenancy/tenant/tenant_set.h"

#include <gtest/gtest.h>

#include "server/tenancy/tenant/translation_testing.h"

namespace muir::server {
namespace {

class TenantSetTest : public ::testing::Test {
 protected:
  std::string by_address(std::string_view listener, std::string_view server_name) const {
    const auto tenant = set_.by_address(listener, server_name).tenant;
    return tenant ? tenant->name() : "";
  }

  std::string conflict(std::string_view name, const ConfigMap& settings) const {
    const auto checked = set_.check_addresses(make_tenant(name, settings)->settings());
    return checked ? "" : checked.error().message;
  }

  const TenantSet set_{{
      {"a",
       make_tenant("a", {{"listeners", "own"}, {"principals", "User:ann;User:both"}, {"advertised.host", "all.test"}})},
      {"b",
       make_tenant(
           "b", {{"server.names", "B.test"}, {"advertised.host", "k8s-{node}.b.test"}, {"principals", "User:both"}})},
  }};
};

TEST_F(TenantSetTest, TheListenerTakesPrecedenceOverTheServerName) {
  EXPECT_EQ(by_address("OWN", "b.test"), "a");
  EXPECT_TRUE(set_.by_address("OWN", "b.test").is_by_listener);
  EXPECT_EQ(by_address("SHARED", "b.test"), "b");
  EXPECT_FALSE(set_.by_address("SHARED", "b.test").is_by_listener);
}

TEST_F(TenantSetTest, OnlyAChangeOfLoginsMakesShardsLookAtConnections) {
  const auto with_a = [this](const auto& change) {
    const auto a = set_.find("a");
    Tenant::Parts parts{a->settings(), a->access(), std::make_shared<NodeNumbers>(), a->usage()};
    change(parts.settings);
    return set_.with({{"a", std::make_shared<const Tenant>(std::move(parts))}});
  };
  EXPECT_EQ(with_a([](TenantSettings& a) { a.limits.topics = 5; }).logins_version(), set_.logins_version());
  const TenantSet changed = with_a([](TenantSettings& a) { a.principals.clear(); });
  EXPECT_GT(changed.logins_version("a"), set_.logins_version());
  EXPECT_EQ(changed.logins_version("b"), set_.logins_version());
  EXPECT_GT(set_.with({{"a", nullptr}}).logins_version("a"), set_.logins_version());
}

TEST_F(TenantSetTest, OnlyExactServerNamesAndThoseOfNodesMatch) {
  EXPECT_EQ(by_address("SHARED", "k8s-12.b.test"), "b");
  for (const char* name : {"", "x.b.test", "b.test.x", "k8s-.b.test", "k9s-1.b.test", "k8s-1x.b.test", "all.test"})
    EXPECT_EQ(by_address("SHARED", name), "") << name;
}

TEST_F(TenantSetTest, APrincipalOfTwoTenantsChoosesNone) {
  EXPECT_EQ(set_.by_principal({"User", "ann"}), set_.find("a"));
  EXPECT_EQ(set_.by_principal({"User", "both"}), nullptr);
  EXPECT_EQ(set_.by_principal({"Group", "ann"}), nullptr);
}

TEST_F(TenantSetTest, AnAddressOfTwoTenantsChoosesNone) {
  const ConfigMap same{{"listeners", "own"}, {"server.names", "b.test"}};
  const TenantSet set({{"a", make_tenant("a", same)}, {"b", make_tenant("b", same)}});
  EXPECT_EQ(set.by_address("OWN", "").tenant, nullptr);
  EXPECT_FALSE(set.by_address("OWN", "").is_by_listener);
  EXPECT_EQ(set.by_address("SHARED", "b.test").tenant, nullptr);
  EXPECT_NE(set.version(), set_.version());
}

TEST_F(TenantSetTest, RefusesTheAddressesOfAnotherTenant) {
  EXPECT_EQ(conflict("c", {{"listeners", "OWN"}}), "The listener OWN belongs to the tenant a");
  EXPECT_EQ(conflict("c", {{"server.names", "b.test"}}), "The host name b.test belongs to the tenant b");
  EXPECT_TRUE(conflict("c", {{"server.names", "k8s-3.b.test"}})
                  .starts_with("The host name k8s-3.b.test belongs to the tenant b: {node} stands for any number"));
  EXPECT_EQ(conflict("b", {{"server.names", "b.test"}}), "");
  EXPECT_EQ(conflict("c", {{"advertised.host", "all.test"}}), "");
}

TEST_F(TenantSetTest, RejectsAPatternThatMatchesTheServerNameOfAnotherTenant) {
  const TenantSet set(
      {{"c-2", make_tenant("c-2", {{"server.names", "c-2.test"}, {"advertised.host", "{node}-c-2.test"}})}});
  const auto accepts = [&set](const char* pattern) {
    return static_cast<bool>(
        set.check_addresses(make_tenant("c", {{"server.names", "c.test"}, {"advertised.host", pattern}})->settings()));
  };
  EXPECT_FALSE(accepts("c-{node}.test"));
  EXPECT_TRUE(accepts("{node}-c.test"));
}

TEST_F(TenantSetTest, AChangeReleasesOldAddressesAndLeavesTheEarlierSetAsItIs) {
  const TenantSet next = set_.with({{"a", nullptr}, {"b", make_tenant("b", {{"server.names", "new.test"}})}});
  EXPECT_EQ(next.by_address("OWN", "b.test").tenant, nullptr);
  EXPECT_EQ(next.by_address("OWN", "new.test").tenant, next.owner_of("b__orders"));
  EXPECT_EQ(next.by_principal({"User", "both"}), nullptr);
  EXPECT_EQ(next.owner_of("b_orders"), nullptr);
  EXPECT_EQ(next.all().size(), 1U);
  EXPECT_EQ(by_address("OWN", ""), "a");
  EXPECT_EQ(by_address("SHARED", "b.test"), "b");
}

}  // namespace
}  // namespace muir::server
