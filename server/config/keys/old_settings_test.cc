#include "server/config/keys/old_settings.h"

#include <gtest/gtest.h>

#include "server/config/topics/topic_config.h"

namespace muir::server {
namespace {

ConfigResult<BrokerConfig> load_with_old(ConfigMap keys) {
  keys.merge(BrokerConfig::embedded_default());
  return BrokerConfig::load(std::move(keys));
}

TEST(OldSettings, AFileOfKafka3StartsWithAWarningUnlessMuirIsStrict) {
  const std::tuple<std::string, std::string, std::string> cases[] = {
      {"log.segment.bytes", "1024", "1048576"},
      {"metadata.log.segment.bytes", "1024", "8388608"},
      {"remote.log.manager.copier.thread.pool.size", "-1", "1"},
      {"num.replica.fetchers", "0", "1"},
      {"log.dirs", "/a,/b,", "/a,/b"},
      {"advertised.listeners", "", ""}};
  for (const auto& [key, given, read] : cases) {
    const auto config = load_with_old({{key, given}});
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_EQ(config->value(key).value_or(""), read);
    EXPECT_NE(config->warnings().at(0).find(key), std::string::npos);
    EXPECT_FALSE(load_with_old({{key, given}, {std::string(kOldClientsKey), "False"}})) << key;
  }
}

TEST(OldSettings, AnEmptyLogDirIsIgnoredOnlyBesideLogDirs) {
  ConfigMap beside{{"log.dir", ""}, {"log.dirs", "/a"}}, alone{{"log.dir", ""}};
  std::vector<std::string> warnings;

  adapt_old_settings(beside, warnings);
  adapt_old_settings(alone, warnings);

  EXPECT_FALSE(beside.contains("log.dir"));
  EXPECT_TRUE(alone.contains("log.dir"));
  EXPECT_EQ(warnings.size(), 1U);
}

TEST(OldSettings, WhatKafka3RejectsOrWouldBeUnsafeStaysRejected) {
  EXPECT_FALSE(load_with_old({{"log.segment.bytes", "13"}}));
  EXPECT_FALSE(load_with_old({{"log.dirs", ","}}));
  EXPECT_FALSE(load_with_old({{"listeners", ","}}));
}

TEST(OldSettings, AFormerNameAppliesWhereThePresentOneIsNotSet) {
  const auto config = load_with_old({{"delegation.token.master.key", "hush"},
                                     {"log.message.timestamp.difference.max.ms", "5"},
                                     {"log.message.timestamp.before.max.ms", "7"}});

  EXPECT_EQ(config->value("delegation.token.secret.key"), "hush");
  EXPECT_EQ(config->value("log.message.timestamp.after.max.ms"), "5");
  EXPECT_EQ(config->value("log.message.timestamp.before.max.ms"), "7");
  for (const std::string& warning : config->warnings()) EXPECT_EQ(warning.find("hush"), std::string::npos);
}

TEST(OldSettings, ASmallStoredSegmentSizeIsRaisedAndDoesNotPreventOtherChanges) {
  const BrokerConfig broker = load_with_old({}).value();
  const ConfigMap stored{{"segment.bytes", "100"}};

  EXPECT_EQ(TopicConfig::resolve(stored, broker).segment_bytes, 1 << 20);
  EXPECT_EQ(TopicConfig::resolve({}, *broker.with_dynamic({{"log.segment.bytes", "100"}}, {})).segment_bytes, 1 << 20);
  EXPECT_TRUE(validate_topic_configs(stored, {{"segment.bytes", "100"}, {"retention.ms", "1"}}, broker));
}

}  // namespace
}  // namespace muir::server
