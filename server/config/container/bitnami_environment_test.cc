#include "server/config/container/bitnami_environment.h"

#include <gmock/gmock.h>

#include "server/config/container/container_files_testing.h"
#include "server/config/files/properties.h"

namespace muir::server {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsSupersetOf;
using ::testing::Key;
using ::testing::Not;
using ::testing::Pair;

constexpr const char* kPlainModule = "org.apache.kafka.common.security.plain.PlainLoginModule required";
constexpr const char* kScram = "org.apache.kafka.common.security.scram.ScramLoginModule required";

EnvironmentSettings read_bitnami(const Environment& environment, const ConfigMap& files = {}) {
  auto read_bitnami = read_bitnami_environment(environment, fake_files(files), false);
  EXPECT_TRUE(read_bitnami) << read_bitnami.error().message;
  return read_bitnami ? std::move(*read_bitnami) : EnvironmentSettings{};
}

ConfigMap bitnami_settings_of(const Environment& environment, const ConfigMap& files = {}) {
  return *parse_properties(read_bitnami(environment, files).lines.text());
}

// Those of `keys` that `expected` has, to compare the two.
ConfigMap among(const ConfigMap& keys, const ConfigMap& expected) {
  ConfigMap found;
  for (const auto& [key, value] : keys)
    if (expected.contains(key)) found[key] = value;
  return found;
}

Environment with_listeners(const std::string& protocol, Environment others) {
  others["KAFKA_CFG_LISTENERS"] = "CLIENT://:9092,INTERNAL://:9094,CONTROLLER://:9093";
  others["KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP"] =
      "CLIENT:" + protocol + ",INTERNAL:" + protocol + ",CONTROLLER:PLAINTEXT";
  return others;
}

TEST(BitnamiEnvironment, SettingsHaveAPrefix) {
  const ConfigMap expected = {{"num.partitions", "3"}, {"listener.name.sasl_ssl.ssl.client.auth", "none"}};
  EXPECT_EQ(bitnami_settings_of(
                {{"KAFKA_CFG_NUM_PARTITIONS", "3"}, {"KAFKA_CFG_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH", "none"}}),
            expected);
}

TEST(BitnamiEnvironment, KnowsTheNamesOfEarlierVersions) {
  const ConfigMap expected = {{"broker.id", "1"}, {"message.max.bytes", "5"}};
  EXPECT_EQ(bitnami_settings_of({{"KAFKA_BROKER_ID", "1"}, {"KAFKA_MAX_MESSAGE_BYTES", "5"}}), expected);
}

TEST(BitnamiEnvironment, NamesWhatItDoesNotKnow) {
  EXPECT_THAT(
      read_bitnami({{"KAFKA_CLIENT_USER", "x"}, {"KAFKA_HEAP_OPTS", "-Xmx1g"}, {"ALLOW_PLAINTEXT_LISTENER", "yes"}})
          .unused,
      ElementsAre("KAFKA_CLIENT_USER"));
}

TEST(BitnamiEnvironment, ANodeAloneNeedsNoReplicas) {
  EXPECT_THAT(read_bitnami({}).defaults,
              IsSupersetOf({Pair("offsets.topic.replication.factor", "1"), Pair("log.dir", "/bitnami/kafka/data")}));
}

TEST(BitnamiEnvironment, AMountedFileTakesThePlaceOfTheVariables) {
  const auto read_bitnami =
      read_bitnami_environment({{"KAFKA_CFG_NODE_ID", "1"}, {"KAFKA_KRAFT_CLUSTER_ID", "abc"}}, fake_files(), true);
  ASSERT_TRUE(read_bitnami);
  EXPECT_EQ(read_bitnami->lines.text(), "");
  EXPECT_EQ(read_bitnami->cluster_id, "abc");
  EXPECT_THAT(read_bitnami->unused, ElementsAre("KAFKA_CFG_NODE_ID"));
}

TEST(BitnamiEnvironment, MakesUsersForPlainAndScram) {
  const auto settings =
      read_bitnami(with_listeners("SASL_PLAINTEXT", {{"KAFKA_CLIENT_USERS", "alice,bob"},
                                                     {"KAFKA_CLIENT_PASSWORDS", "a\"\\,b"},
                                                     {"KAFKA_INTER_BROKER_USER", "broker"},
                                                     {"KAFKA_INTER_BROKER_PASSWORD", "c"},
                                                     {"KAFKA_CFG_SASL_ENABLED_MECHANISMS", "PLAIN,SCRAM-SHA-256"}}));
  const ConfigMap keys = *parse_properties(settings.lines.text());
  const std::string users = R"( user_alice="a\"\\" user_bob="b")";
  EXPECT_THAT(keys, Contains(Pair("listener.name.client.plain.sasl.jaas.config", kPlainModule + users + ";")));
  EXPECT_THAT(keys, Contains(Pair("listener.name.internal.plain.sasl.jaas.config",
                                  std::string(kPlainModule) + R"( username="broker" password="c")" + users +
                                      R"( user_broker="c";)")));
  EXPECT_THAT(keys, Contains(Pair("listener.name.client.scram-sha-256.sasl.jaas.config", std::string(kScram) + ";")));
  EXPECT_THAT(settings.add_scram,
              ElementsAre(R"(SCRAM-SHA-256=[name=alice,password=a"\])", "SCRAM-SHA-256=[name=bob,password=b]",
                          "SCRAM-SHA-256=[name=broker,password=c]"));
}

TEST(BitnamiEnvironment, HasNoPasswordThatEverybodyKnows) {
  const auto settings = read_bitnami(with_listeners("SASL_PLAINTEXT", {{"KAFKA_CLIENT_USERS", "alice"}}));
  EXPECT_THAT(settings.lines.text(), Not(HasSubstr("user_")));
  EXPECT_THAT(settings.add_scram, ElementsAre());
}

TEST(BitnamiEnvironment, EveryUserNeedsAPassword) {
  const auto refused =
      read_bitnami_environment({{"KAFKA_CLIENT_USERS", "a,b"}, {"KAFKA_CLIENT_PASSWORDS", "x"}}, fake_files(), false);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, AllOf(HasSubstr("KAFKA_CLIENT_USERS"), HasSubstr("KAFKA_CLIENT_PASSWORDS")));
}

TEST(BitnamiEnvironment, FindsMountedKeyStores) {
  const std::string folder = "/bitnami/kafka/config/certs/";
  const ConfigMap keys = bitnami_settings_of(
      with_listeners(
          "SSL", {{"KAFKA_CERTIFICATE_PASSWORD_FILE", "/run/secrets/store"}, {"KAFKA_TLS_CLIENT_CLIENT_AUTH", "none"}}),
      {{folder + "kafka.keystore.jks", ""}, {folder + "kafka.truststore.jks", ""}, {"/run/secrets/store", "s\\t\n"}});
  const ConfigMap expected = {{"ssl.keystore.location", folder + "kafka.keystore.jks"},
                              {"ssl.truststore.location", folder + "kafka.truststore.jks"},
                              {"ssl.keystore.password", "s\\t"},
                              {"ssl.key.password", "s\\t"},
                              {"ssl.client.auth", "required"},
                              {"listener.name.client.ssl.client.auth", "none"}};
  EXPECT_EQ(among(keys, expected), expected);
}

TEST(BitnamiEnvironment, TakesPemFilesAsText) {
  const std::string folder = "/opt/bitnami/kafka/config/certs/";
  const ConfigMap keys =
      bitnami_settings_of(with_listeners("SSL", {{"KAFKA_TLS_TYPE", "PEM"}}),
                          {{folder + "kafka.keystore.key", "KEY\nkey\n"}, {folder + "kafka.keystore.pem", "CHAIN\n"}});
  EXPECT_THAT(keys,
              IsSupersetOf({Pair("ssl.keystore.key", "KEY\nkey"), Pair("ssl.keystore.certificate.chain", "CHAIN")}));
  EXPECT_THAT(keys, Not(Contains(Key("ssl.truststore.certificates"))));
}

}  // namespace
}  // namespace muir::server
