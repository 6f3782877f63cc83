#include "server/proxy/proxy_settings.h"

#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/proxy/proxy_keys.h"
#include "server/proxy/proxy_tenants.h"

namespace muir::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

ConfigMap file_with(ConfigMap keys) {
  keys.insert({{"listeners", "PLAINTEXT://127.0.0.1:9000"}, {"muir.proxy.upstream.bootstrap.servers", "up:9092"}});
  return keys;
}

ConfigMap passthrough_with(ConfigMap keys) {
  keys.insert({{"listeners", "SASL_PLAINTEXT://127.0.0.1:9000"},
               {"muir.proxy.credentials", "passthrough"},
               {"muir.proxy.upstream.security.protocol", "SASL_PLAINTEXT"}});
  return keys;
}

ConfigMap tenant_with(ConfigMap keys, const std::string& listener = "PLAINTEXT") {
  keys.insert({{"muir.tenants.listeners", listener}, {"muir.tenant.a.secret", "0123456789abcdef"}});
  return keys;
}

void expect_refused(const ConfigMap& keys, std::string_view reason) {
  const auto settings = ProxySettings::read(file_with(keys));
  ASSERT_FALSE(settings) << reason;
  EXPECT_THAT(settings.error().message, HasSubstr(reason));
}

TEST(ProxySettings, TwoKeysAreEnough) {
  const auto settings = ProxySettings::read(file_with({}));
  ASSERT_TRUE(settings) << settings.error().message;
  EXPECT_THAT(settings->warnings, ElementsAre());
  ASSERT_EQ(settings->routes.size(), 1U);
  EXPECT_THAT(settings->routes[0].bootstrap_servers, ElementsAre(NodeAddress{"up", 9092}));
  EXPECT_EQ(settings->routes[0].addresses.advertised(NodeId{0}), (NodeAddress{"127.0.0.1", 9001}));
}

TEST(ProxySettings, TheKeysOfAListenerReplaceTheGeneralOnes) {
  const auto settings = ProxySettings::read(file_with({{"listeners", "A://127.0.0.1:9000,B://127.0.0.1:9100"},
                                                       {"advertised.listeners", "B://outside:443"},
                                                       {"listener.security.protocol.map", "A:PLAINTEXT,B:PLAINTEXT"},
                                                       {"muir.proxy.listener.b.upstream.bootstrap.servers", "other:1"},
                                                       {"log.dirs", "/data"}}));
  ASSERT_TRUE(settings) << settings.error().message;
  EXPECT_THAT(settings->routes[0].bootstrap_servers, ElementsAre(NodeAddress{"up", 9092}));
  EXPECT_THAT(settings->routes[1].bootstrap_servers, ElementsAre(NodeAddress{"other", 1}));
  EXPECT_EQ(settings->routes[1].addresses.advertised(NodeId{0}), (NodeAddress{"outside", 444}));
  EXPECT_THAT(settings->warnings, ElementsAre(HasSubstr("without effect in a proxy: log.dirs")));
}

TEST(ProxySettings, AnErrorNamesTheKey) {
  expect_refused({{"listeners", ""}}, "listeners must be set");
  expect_refused({{"listeners", "PLAINTEXT://127.0.0.1:0"}}, "the port cannot be 0");
  expect_refused({{"muir.proxy.upstream.bootstrap.servers", ""}}, "bootstrap.servers must name a broker");
  expect_refused({{"muir.proxy.upstream.bootstrap.servers", "up"}}, "Expected HOST:PORT");
  expect_refused({{"muir.proxy.listener.plaintext.rooting", "sni"}},
                 "did you mean muir.proxy.listener.plaintext.routing?");
  expect_refused({{"muir.proxy.listener.plaintext.routing", "x"}}, "muir.proxy.listener.plaintext.routing");
  expect_refused({{"muir.proxy.listener.plaintext.node.ids", "1"}}, "cannot be set for one listener");
  expect_refused({{"muir.proxy.listener.other.routing", "port"}}, "OTHER, which is not in listeners");
  expect_refused({{"muir.proxy.broker.first.port", "8995"}}, "include the listener's own");
  expect_refused({{"muir.proxy.broker.first.port", "65530"}}, "are not all valid");
  expect_refused({{"muir.proxy.routing", "sni"}}, "needs SSL or SASL_SSL");
  expect_refused({{"muir.proxy.routing", "sni"}, {"listeners", "SSL://127.0.0.1:9000"}}, "broker.host with {node}");
  expect_refused({{"muir.proxy.upstream.security.protocol", "SASL_SSL"}}, "muir.proxy.upstream");
}

TEST(ProxySettings, RefusesAclsThatWouldNotBeEnforced) {
  expect_refused({{"muir.proxy.acl.x", "anything"}}, "authorizer.class.name");
  expect_refused(tenant_with({{"muir.tenant.a.acl.x", "anything"}}), "super.users");
}

TEST(ProxySettings, PassthroughRefusesWhatNeedsAPrincipal) {
  const std::string listener = "SASL_PLAINTEXT";
  EXPECT_TRUE(
      ProxySettings::read(file_with(passthrough_with(tenant_with({{"muir.tenant.a.listeners", listener}}, listener)))));
  expect_refused({{"muir.proxy.credentials", "passthrough"}}, "needs SASL_PLAINTEXT or SASL_SSL");
  expect_refused(
      passthrough_with({{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}}),
      "cannot enforce ACLs");
  expect_refused(passthrough_with(tenant_with({{"muir.tenant.a.principals", "User:a"}}, listener)),
                 "cannot choose a tenant by principal");
  expect_refused(passthrough_with(tenant_with(
                     {{"muir.tenant.a.listeners", listener}, {"muir.tenant.a.super.users", "User:a"}}, listener)),
                 "cannot enforce the ACLs of a tenant");
}

TEST(ProxySettings, RefusesTenantsThatItCannotServe) {
  expect_refused(tenant_with({}, ""), "Tenant a: no listener has tenants");
  expect_refused(tenant_with({{"muir.tenant.a.listeners", "OTHER"}}), "not in muir.tenants.listeners");
  expect_refused(tenant_with({{"muir.tenant.a.encryption", "true"}}), "cannot be encrypted in a proxy");
  expect_refused(tenant_with({{"listeners", "SSL://127.0.0.1:9000"},
                              {"muir.proxy.routing", "sni"},
                              {"muir.proxy.broker.host", "b{node}.example"},
                              {"muir.tenant.a.advertised.host", "a.example"}},
                             "SSL"),
                 "advertised.host needs {node}");
}

TEST(ProxyTenants, AReloadKeepsWhatHasNotChanged) {
  const std::string user = "SCRAM-SHA-256=[name=u,password=x]";
  ConfigMap file = file_with(tenant_with({{"muir.tenant.a.scram.u", user}, {"muir.proxy.scram.u", user}}));
  const auto first = *ProxySettings::read(file);
  const auto tenants = *make_tenants(first, nullptr);
  const auto before = tenants->find("a");
  const auto after = [&](const std::string& key, const std::string& value) {
    ConfigMap changed = file;
    changed[key] = value;
    return (*make_tenants(*ProxySettings::read(changed, &first), tenants.get()))->find("a");
  };
  EXPECT_EQ(ProxySettings::read(file, &first)->access, first.access);
  EXPECT_EQ(after("muir.tenant.b.secret", "0123456789abcdef"), before);
  EXPECT_EQ(after("muir.proxy.node.ids", "77")->nodes().number_of(77), 1);
  const auto limited = after("muir.tenant.a.max.topics", "5");
  EXPECT_EQ(limited->settings().limits.topics, 5);
  EXPECT_EQ(limited->access(), before->access());
  EXPECT_EQ(limited->usage(), before->usage());
  EXPECT_NE(after("muir.tenant.a.scram.secret", "another")->access(), before->access());
}

TEST(ProxyTenants, CannotShareAListener) {
  ConfigMap file = file_with(tenant_with({{"muir.tenant.a.listeners", "PLAINTEXT"}}));
  const auto first = *ProxySettings::read(file);
  file.insert({{"muir.tenant.b.secret", "0123456789abcdef"}, {"muir.tenant.b.listeners", "PLAINTEXT"}});
  EXPECT_FALSE(make_tenants(*ProxySettings::read(file), nullptr));
  EXPECT_FALSE(make_tenants(*ProxySettings::read(file, &first), make_tenants(first, nullptr)->get()));
}

TEST(ProxyKeys, SomeChangesNeedARestart) {
  EXPECT_EQ(first_change_that_needs_restart({{"muir.tenant.a.state", "active"}}, {{"muir.proxy.node.ids", "1"}}), "");
  EXPECT_EQ(first_change_that_needs_restart({{"super.users", "User:a"}}, {}), "");
  for (const char* key :
       {"listeners", "authorizer.class.name", "muir.tenants.listeners", "muir.proxy.protocol.listeners"})
    EXPECT_EQ(first_change_that_needs_restart({{key, "x"}}, {}), key);
}

}  // namespace
}  // namespace muir::server
