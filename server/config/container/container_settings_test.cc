#include "server/config/container/container_settings.h"

#include <gmock/gmock.h>

#include "server/config/broker_config.h"
#include "server/config/container/container_files_testing.h"

namespace muir::server {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Key;
using ::testing::Not;
using ::testing::Pair;

constexpr const char* kMounted = "/mnt/shared/config/server.properties";

ContainerSettings read_container(const std::string& family, const Environment& environment, const ConfigMap& files = {},
                                 const std::vector<std::string>& overrides = {}) {
  auto settings = read_container_settings(family, environment, fake_files(files), {}, overrides);
  EXPECT_TRUE(settings) << settings.error().message;
  return settings ? std::move(*settings) : ContainerSettings{};
}

TEST(ContainerSettings, VariablesOutweighTheMountedFileAndOverridesBoth) {
  const auto settings = read_container("apache", {{"KAFKA_NUM_PARTITIONS", "2"}, {"KAFKA_NODE_ID", "2"}},
                                       {{kMounted, "node.id=1\nnum.partitions=1\nbroker.rack=r"}}, {"node.id=3"});
  const ConfigMap expected = {
      {"node.id", "3"}, {"num.partitions", "2"}, {"broker.rack", "r"}, {"log.dir", "/var/lib/kafka/data"}};
  EXPECT_EQ(settings.given.keys, expected);
}

TEST(ContainerSettings, OnlyApacheHasADefaultClusterId) {
  EXPECT_EQ(read_container("auto", {{"KAFKA_NODE_ID", "2"}}).default_cluster_id, "5L6g3nShT-eMCtK--X86sw");
  EXPECT_FALSE(read_container("auto", {{"KAFKA_CFG_NODE_ID", "2"}}).default_cluster_id);
  EXPECT_FALSE(read_container("confluent", {{"KAFKA_NODE_ID", "2"}}).default_cluster_id);
}

TEST(ContainerSettings, TheQuorumIsTheDefaultUntilSomethingNamesAnother) {
  EXPECT_TRUE(read_container("auto", {}, {}, {"listeners=PLAINTEXT://:1,CONTROLLER://:2"}).has_default_quorum);
  EXPECT_FALSE(read_container("auto", {}, {}, {"controller.quorum.bootstrap.servers=other:9093"}).has_default_quorum);
  EXPECT_FALSE(read_container("auto", {{"KAFKA_NODE_ID", "2"}}).has_default_quorum);
}

TEST(ContainerSettings, ANodeWithoutAnySettingsServesItsHost) {
  const auto settings = read_container("auto", {{"PATH", "/bin"}, {"KAFKA_HEAP_OPTS", "-Xmx1g"}});
  EXPECT_THAT(settings.given.keys, Contains(Pair("advertised.listeners", HasSubstr("PLAINTEXT://localhost:9092"))));
  const auto config = BrokerConfig::load(settings.given.keys);
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_THAT(config->log_dirs, ElementsAre("/var/lib/kafka/data"));
}

TEST(ContainerSettings, OneVariableEndsTheDefaults) {
  EXPECT_THAT(read_container("apache", {{"KAFKA_NODE_ID", "1"}}).given.keys, Not(Contains(Key("process.roles"))));
}

TEST(ContainerSettings, BitnamiTakesAMountedFileAlone) {
  const auto settings = read_container("bitnami", {{"KAFKA_CFG_NODE_ID", "2"}},
                                       {{"/bitnami/kafka/config/server.properties", "node.id=1"}});
  EXPECT_THAT(settings.given.keys, Contains(Pair("node.id", "1")));
  EXPECT_THAT(settings.given.warnings,
              ElementsAre(AllOf(HasSubstr("KAFKA_CFG_NODE_ID"), HasSubstr("/bitnami/kafka/config"))));
}

TEST(ContainerSettings, TheChartOfBitnamiCreatesScramUsersBesideItsFile) {
  const ConfigMap files = {{"/bitnami/kafka/config/server.properties", "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512"},
                           {"/passwords", "secret\n"}};
  Environment environment = {{"KAFKA_CLIENT_USERS", "ann"}, {"KAFKA_CLIENT_PASSWORDS_FILE", "/passwords"}};
  EXPECT_THAT(read_container("auto", environment, files).add_scram, ElementsAre());
  environment["KAFKA_KRAFT_BOOTSTRAP_SCRAM_USERS"] = "true";
  EXPECT_THAT(read_container("auto", environment, files).add_scram,
              ElementsAre("SCRAM-SHA-512=[name=ann,password=secret]"));
}

TEST(ContainerSettings, LeftoversOfBitnamiHaveTheLowestPriority) {
  const auto settings = read_container("auto",
                                       {{"KAFKA_PROCESS_ROLES", "broker"},
                                        {"KAFKA_CFG_NODE_ID", "2"},
                                        {"KAFKA_CFG_LOG_DIRS", "/data"},
                                        {"KAFKA_KRAFT_CLUSTER_ID", "abc"}},
                                       {{kMounted, "node.id=1"}});
  const ConfigMap expected = {
      {"process.roles", "broker"}, {"node.id", "1"}, {"log.dirs", "/data"}, {"log.dir", "/var/lib/kafka/data"}};
  EXPECT_EQ(settings.given.keys, expected);
  EXPECT_EQ(settings.cluster_id, "abc");
}

TEST(ContainerSettings, OutsideOfTheImageTheFilesOfAnotherBrokerAreNotUsed) {
  const ConfigMap files = {{"/tmp/kafka-logs/meta.properties", ""},
                           {"/opt/kafka/config/server.properties", "node.id=7"},
                           {"/etc/kafka/server.properties", "node.id=7"}};
  EXPECT_EQ(read_container("auto", {}, files).given.keys, read_container("auto", {}).given.keys);
}

TEST(ContainerSettings, ANewNodePrefersAMountedVolumeToAnAnonymousOne) {
  const auto directory = [](const std::string& volume, const std::string& other) {
    const std::string mounts =
        "1 0 0:1 / / rw\n2 1 8:1 /volumes/" + volume + "/_data /var/lib/kafka/data rw\n3 1 8:1 /x " + other + " rw\n";
    return read_container("auto", {}, {{"/usr/local/bin/muir-entrypoint", ""}, {"/proc/self/mountinfo", mounts}})
        .given.keys.at("log.dir");
  };
  const std::string anonymous(64, 'a');
  EXPECT_EQ(directory(anonymous, "/bitnami"), "/bitnami/kafka/data");
  EXPECT_EQ(directory(anonymous, "/tmp"), "/var/lib/kafka/data");
  EXPECT_EQ(directory("named", "/bitnami"), "/var/lib/kafka/data");
}

TEST(ContainerSettings, SayWhoseVariablesWereRead) {
  EXPECT_EQ(read_container("auto", {{"KAFKA_CFG_NODE_ID", "2"}}).origin, "bitnami because KAFKA_CFG_NODE_ID is set");
  EXPECT_EQ(read_container("confluent", {}).origin, "confluent");
}

TEST(ContainerSettings, AFileThatCannotBeReadIsNamed) {
  const auto missing = read_container_settings("apache", {}, fake_files(), "my.properties");
  ASSERT_FALSE(missing);
  EXPECT_THAT(missing.error().message, HasSubstr("my.properties"));
  const auto malformed = read_container_settings("apache", {}, fake_files({{kMounted, "a=\\u1"}}));
  ASSERT_FALSE(malformed);
  EXPECT_THAT(malformed.error().message, AllOf(HasSubstr(kMounted), HasSubstr("line 1")));
}

}  // namespace
}  // namespace muir::server
