#include "server/config/container/kafka_environment.h"

#include <gmock/gmock.h>

#include "server/config/container/container_files_testing.h"
#include "server/config/files/properties.h"

namespace muir::server {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

ConfigMap settings_of(const Environment& environment, const ConfigMap& files = {}) {
  const auto read = read_kafka_environment(environment, fake_files(files));
  EXPECT_TRUE(read) << read.error().message;
  return read ? *parse_properties(read->lines.text()) : ConfigMap{};
}

TEST(KafkaEnvironment, UnderscoresStandForDotsUnderscoresAndDashes) {
  const ConfigMap expected = {{"num.partitions", "3"},
                              {"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config", "x"},
                              {"ssl.endpoint.identification.algorithm", ""}};
  EXPECT_EQ(settings_of({{"KAFKA_NUM_PARTITIONS", "3"},
                         {"KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA___512_SASL_JAAS_CONFIG", "x"},
                         {"KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM", ""},
                         {"HOME", "/root"}}),
            expected);
}

TEST(KafkaEnvironment, VariablesOfTheJvmAreNoSettings) {
  EXPECT_EQ(settings_of({{"KAFKA_HEAP_OPTS", "-Xmx1g"},
                         {"KAFKA_LOG4J_LOGGERS", "kafka=DEBUG"},
                         {"KAFKA_LOG4J_ROOT_LOGLEVEL", "INFO"},
                         {"KAFKA_OPTS", "-Dx=y"}}),
            ConfigMap{});
}

TEST(KafkaEnvironment, ListensOnEveryInterfaceAtTheAdvertisedPorts) {
  EXPECT_THAT(settings_of({{"KAFKA_ADVERTISED_LISTENERS", "A://broker:9092,B://[::1]:9093"}}),
              Contains(Pair("listeners", "A://0.0.0.0:9092,B://0.0.0.0:9093")));
  EXPECT_THAT(settings_of({{"KAFKA_ADVERTISED_LISTENERS", "A://broker:9092"}, {"KAFKA_LISTENERS", "A://:1"}}),
              Contains(Pair("listeners", "A://:1")));
}

TEST(KafkaEnvironment, KeyStoresAndTheirPasswordsAreMountedFiles) {
  const ConfigMap expected = {{"ssl.keystore.location", "/etc/kafka/secrets/broker.jks"},
                              {"ssl.keystore.password", "store"},
                              {"ssl.key.password", "key"}};
  EXPECT_EQ(settings_of({{"KAFKA_SSL_KEYSTORE_FILENAME", "broker.jks"},
                         {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "store.txt"},
                         {"KAFKA_SSL_KEY_CREDENTIALS", "key.txt"}},
                        {{"/etc/kafka/secrets/store.txt", "store\n"}, {"/etc/kafka/secrets/key.txt", "key\r\n"}}),
            expected);
}

TEST(KafkaEnvironment, AMountedFileMayHaveItsPath) {
  EXPECT_EQ(settings_of({{"KAFKA_SSL_KEYSTORE_FILENAME", "/run/secrets/broker.jks"}}),
            (ConfigMap{{"ssl.keystore.location", "/run/secrets/broker.jks"}}));
}

TEST(KafkaEnvironment, AnySettingCanComeFromAFile) {
  EXPECT_EQ(settings_of({{"KAFKA_SSL_KEY_PASSWORD_FILE", "/run/secrets/key"}}, {{"/run/secrets/key", "secret\n"}}),
            (ConfigMap{{"ssl.key.password", "secret"}}));
}

TEST(KafkaEnvironment, AFileThatIsMissingIsNamedWithItsVariable) {
  for (const char* variable : {"KAFKA_SSL_KEY_CREDENTIALS", "KAFKA_SSL_KEY_PASSWORD_FILE"}) {
    const auto refused = read_kafka_environment({{variable, "none.txt"}}, fake_files());
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error().message, AllOf(HasSubstr(variable), HasSubstr("none.txt")));
  }
}

TEST(KafkaEnvironment, HasTheIdOfANewClusterAndNamesWhatOnlyOthersKnow) {
  const auto read = read_kafka_environment({{"CLUSTER_ID", "abc"}, {"CONFLUENT_METRICS_ENABLE", "true"}}, fake_files());
  ASSERT_TRUE(read);
  EXPECT_EQ(read->cluster_id, "abc");
  EXPECT_THAT(read->unused, ElementsAre("CONFLUENT_METRICS_ENABLE"));
}

}  // namespace
}  // namespace muir::server
