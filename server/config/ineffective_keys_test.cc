#include "server/config/ineffective_keys.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

std::string named_with(const ConfigMap& changes) {
  auto given = BrokerConfig::embedded_default();
  for (const auto& [key, value] : changes) given[key] = value;
  const auto config = BrokerConfig::load(given);
  EXPECT_TRUE(config) << config.error().message;
  return config ? name_ineffective_keys(*config).value_or("") : "";
}

TEST(IneffectiveKeys, NamesAllOnOneLineByReason) {
  EXPECT_EQ(
      named_with({{"num.io.threads", "16"},
                  {"num.replica.fetchers", "5"},
                  {"zookeeper.connect", "localhost:2181"},
                  {"listener.name.plaintext.ssl.keymanager.algorithm", "x"},
                  {"listener.name.plaintext.num.io.threads", "16"},
                  {"listener.name.plaintext.log.dirs", "/x"},
                  {"listener.name.plaintxt.max.connections", "5"},
                  {"leader.replication.throttled.rate", "5"}}),
      "Configuration keys without effect. Not used by this version: listener.name.plaintext.ssl.keymanager.algorithm, "
      "num.io.threads, num.replica.fetchers. Unknown: leader.replication.throttled.rate, zookeeper.connect. For a "
      "listener that does not exist: listener.name.plaintxt.max.connections. Not a key of a single listener: "
      "listener.name.plaintext.log.dirs, listener.name.plaintext.num.io.threads.");
}

TEST(IneffectiveKeys, SuggestsTheKeyThatAnUnknownOneIsCloseTo) {
  EXPECT_EQ(named_with({{"log.retension.hours", "24"}, {"listener.name.plaintext.ssl.keystore.locaton", "/x"}}),
            "Configuration keys without effect. Unknown: listener.name.plaintext.ssl.keystore.locaton (did you mean "
            "ssl.keystore.location?), log.retension.hours (did you mean log.retention.hours?).");
  const auto refused = BrokerConfig::load({{"muir.shard", "1"}});
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().message.find("did you mean muir.shards?"), std::string::npos) << refused.error().message;
}

TEST(IneffectiveKeys, LeavesOutWhatHasAnEffect) {
  EXPECT_EQ(named_with({{"log.retention.ms", "5"},
                        {"super.users", "User:a"},
                        {"muir.shards", "1"},
                        {"listener.name.plaintext.max.connections", "5"},
                        {"muir.admin.listener", "https://:9404"},
                        {"listener.name.muir_admin.ssl.keystore.location", "/x"}}),
            "");
}

TEST(IneffectiveKeys, NamesKeysOfWhatIsNotEnabled) {
  for (const std::string key : {"listener.name.controller.plain.sasl.jaas.config", "muir.admin.users.file",
                                "listener.name.plaintext.ssl.keystore.location"}) {
    EXPECT_EQ(
        named_with({{key, "x"}}),
        "Configuration keys without effect. For a protocol, mechanism or feature that is not enabled: " + key + ".");
  }
}

TEST(IneffectiveKeys, NamesAListenerInUpperCase) {
  EXPECT_NE(named_with({{"listener.name.PLAINTEXT.max.connections", "5"}}).find("in lower case"), std::string::npos);
}

TEST(IneffectiveKeys, NamesDynamicSettingsByReason) {
  const BrokerConfig file = BrokerConfig::load(BrokerConfig::embedded_default()).value();
  const ConfigMap settings{{"log.retention.ms", "5"},
                           {"leader.replication.throttled.rate", "5"},
                           {"num.io.threads", "9"},
                           {"super.users", "User:a"},
                           {"num.recovery.threads.per.data.dir", "3"}};
  EXPECT_EQ(name_ineffective_dynamic_keys(file.with_dynamic(settings, {}).value(), file),
            "Dynamic settings without effect. Not used by this version: num.io.threads. Read only from the file: "
            "super.users. Read at the next start: num.recovery.threads.per.data.dir.");
}

TEST(IneffectiveKeys, NamesAKeyOfTheStartOnlyWhileItDiffersFromThatStart) {
  const BrokerConfig file = BrokerConfig::load(BrokerConfig::embedded_default()).value();
  const BrokerConfig changed = file.with_dynamic({{"num.recovery.threads.per.data.dir", "3"}}, {}).value();
  EXPECT_FALSE(name_ineffective_dynamic_keys(changed, changed));
  EXPECT_TRUE(name_ineffective_dynamic_keys(file, changed));
}

TEST(IneffectiveKeys, LeavesOutDefaultsAndKafkasSampleFile) {
  EXPECT_EQ(named_with({{"num.io.threads", "8"}, {"share.coordinator.state.topic.min.isr", "1"}}), "");
  EXPECT_NE(named_with({{"num.io.threads", "3"}}), "");
}

}  // namespace
}  // namespace muir::server
