#include "server/config/container/former_security.h"

#include <gmock/gmock.h>

#include "server/config/container/container_files_testing.h"
#include "server/config/container/container_settings.h"

namespace muir::server {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// Returns why a node with the variables of apache/kafka, `more` and a leftover of bitnami/kafka stops, or "".
std::string refusal_with(const std::string& protocol, Environment more, const ConfigMap& files = {}) {
  more.merge(Environment{{"ALLOW_PLAINTEXT_LISTENER", "yes"},
                         {"KAFKA_PROCESS_ROLES", "broker,controller"},
                         {"KAFKA_LISTENERS", "CLIENT://:9092,CONTROLLER://:9093"},
                         {"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "CLIENT:" + protocol + ",CONTROLLER:" + protocol}});
  const auto settings = read_container_settings("auto", more, fake_files(files));
  return settings ? "" : settings.error().message;
}

TEST(FormerSecurity, ClientCertificatesNeedADecision) {
  EXPECT_THAT(refusal_with("SSL", {{"KAFKA_SSL_KEYSTORE_LOCATION", "/store"}}),
              AllOf(HasSubstr("ssl.client.auth=required"), HasSubstr("ALLOW_PLAINTEXT_LISTENER")));
  for (const char* decision : {"required", "none"})
    EXPECT_EQ(refusal_with("SSL", {{"KAFKA_SSL_KEYSTORE_LOCATION", "/store"}, {"KAFKA_SSL_CLIENT_AUTH", decision}}),
              "");
}

TEST(FormerSecurity, SettingsThatNeverStartedLoseNothing) {
  EXPECT_EQ(refusal_with("SSL", {{"KAFKA_SSL_KEYSTORE_FILENAME", "store"}}), "");
}

TEST(FormerSecurity, TheTrustStoreIsNotReplacedByThatOfTheSystem) {
  EXPECT_THAT(refusal_with("SSL", {{"KAFKA_SSL_KEYSTORE_LOCATION", "/store"}, {"KAFKA_SSL_CLIENT_AUTH", "required"}},
                           {{"/bitnami/kafka/config/certs/kafka.truststore.jks", ""}}),
              HasSubstr("ssl.truststore.location"));
}

TEST(FormerSecurity, ControllersAcceptNoFurtherMechanism) {
  EXPECT_THAT(refusal_with("SASL_PLAINTEXT", {{"KAFKA_SASL_ENABLED_MECHANISMS", "PLAIN,SCRAM-SHA-512"},
                                              {"KAFKA_SASL_MECHANISM_CONTROLLER_PROTOCOL", "PLAIN"}}),
              HasSubstr("listener.name.controller.sasl.enabled.mechanisms=PLAIN"));
  EXPECT_EQ(refusal_with("SASL_PLAINTEXT", {{"KAFKA_SASL_ENABLED_MECHANISMS", "PLAIN"}}), "");
}

TEST(FormerSecurity, UsersAreNotReplacedAndPasswordsAreNotPrinted) {
  EXPECT_THAT(refusal_with("SASL_PLAINTEXT", {{"KAFKA_CONTROLLER_PASSWORD", "hidden"}}),
              AllOf(HasSubstr("listener.name.controller.plain.sasl.jaas.config"), Not(HasSubstr("hidden"))));
}

TEST(FormerSecurity, AFileThatWasIgnoredRemovesNoAuthorizer) {
  const auto settings =
      read_container_settings("auto", {{"KAFKA_CFG_AUTHORIZER_CLASS_NAME", "Authorizer"}},
                              fake_files({{"/usr/local/bin/muir-entrypoint", ""},
                                          {"/opt/bitnami/kafka/config/server.properties", "node.id=1"}}));
  ASSERT_FALSE(settings);
  EXPECT_THAT(settings.error().message, HasSubstr("authorizer.class.name"));
}

}  // namespace
}  // namespace muir::server
