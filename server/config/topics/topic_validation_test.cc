#include <gtest/gtest.h>

#include "server/config/broker_config.h"
#include "server/config/topics/topic_config.h"

namespace muir::server {
namespace {

TEST(TopicValidation, AStoredUnknownKeyBlocksNoOtherChangeAndCannotBeSet) {
  const BrokerConfig broker = *BrokerConfig::load(BrokerConfig::embedded_default());
  const ConfigMap stored{{"message.format.version", "2.8"}};
  EXPECT_TRUE(validate_topic_configs(stored, {{"message.format.version", "2.8"}, {"retention.ms", "1"}}, broker));
  EXPECT_TRUE(validate_topic_configs(stored, {}, broker));
  EXPECT_FALSE(validate_topic_configs(stored, {{"message.format.version", "3.0"}}, broker));
  EXPECT_FALSE(validate_topic_configs({}, stored, broker));
}

}  // namespace
}  // namespace muir::server
