#include "server/config/topics/topic_describer.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

BrokerConfig described_broker() {
  auto config = BrokerConfig::load(BrokerConfig::embedded_default());
  EXPECT_TRUE(config);
  auto changed = config->with_dynamic({{"log.retention.ms", "7000"}}, {{"message.max.bytes", "2000000"}});
  EXPECT_TRUE(changed);
  return std::move(*changed);
}

void expect_same(const std::vector<const ConfigEntry*>& described, const std::vector<ConfigEntry>& expected) {
  ASSERT_EQ(described.size(), expected.size());
  for (std::size_t i = 0; i < expected.size(); ++i) EXPECT_EQ(*described[i], expected[i]) << expected[i].name;
}

TEST(TopicDescriber, DescribesEachTopicAsIfItWereTheOnlyOne) {
  const BrokerConfig config = described_broker();
  const ConfigMap topics[] = {
      {},
      {{"retention.ms", "1"}, {"cleanup.policy", "compact,delete"}},
      {{"retention.ms", "2"}, {"internal.segment.bytes", "1048576"}},
      {{"retention.ms", "not a number"}, {"no.such.key", "1"}},
      {{"retention.ms", "1"}},
      {},
  };
  TopicDescriber describer(config);
  for (const ConfigMap& topic : topics) expect_same(describer.describe(topic), describe_topic(topic, config));
}

TEST(TopicDescriber, DescribesASettingOfSeveralTopicsOnce) {
  TopicDescriber describer(described_broker());
  const ConfigMap topic{{"retention.ms", "1"}};
  EXPECT_EQ(describer.describe(topic), describer.describe(topic));
}

}  // namespace
}  // namespace muir::server
