#include "server/tenancy/tenant/topic_rules.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using NewTopic = wire::CreateTopicsRequest::CreatableTopic;

MaybeTopicRefusal admit(const TenantSettings& settings, NewTopic& topic) {
  static const InheritedValues inherited{.partitions = 4};
  return TopicAdmission{settings, inherited}.admit(topic);
}

TEST(TopicRules, DefaultsFillOnlyWhatTheClientHasNotSet) {
  TenantSettings settings;
  settings.num_partitions = 6;
  settings.default_replication_factor = 3;
  settings.topic_defaults = {{"cleanup.policy", "compact"}, {"retention.ms", "1000"}};
  NewTopic topic{.name = "orders", .num_partitions = kUseDefault, .replication_factor = 2};
  topic.configs.push_back({.name = "retention.ms", .value = "5"});
  EXPECT_EQ(admit(settings, topic), std::nullopt);
  EXPECT_EQ(topic.num_partitions, 6);
  EXPECT_EQ(topic.replication_factor, 2);
  ASSERT_EQ(topic.configs.size(), 2);
  EXPECT_EQ(topic.configs[0].value, "5");
  EXPECT_EQ(topic.configs[1].name, "cleanup.policy");
}

TEST(TopicRules, TheBrokerChoosesThePartitionsWithoutADefaultOrAnAssignment) {
  NewTopic topic{.name = "orders", .num_partitions = kUseDefault, .replication_factor = kUseDefault};
  EXPECT_EQ(admit({}, topic), std::nullopt);
  EXPECT_EQ(topic.num_partitions, kUseDefault);
  TenantSettings settings;
  settings.num_partitions = 6;
  topic.assignments.emplace_back();
  EXPECT_EQ(admit(settings, topic), std::nullopt);
  EXPECT_EQ(topic.num_partitions, kUseDefault);
}

TEST(TopicRules, WithALimitTheInheritedPartitionsAreExplicitAndFit) {
  for (const auto& [limit, partitions] : {std::pair(10, 4), std::pair(3, 3)}) {
    TenantSettings settings;
    settings.limits.partitions = limit;
    NewTopic topic{.name = "orders", .num_partitions = kUseDefault, .replication_factor = kUseDefault};
    EXPECT_EQ(admit(settings, topic), std::nullopt);
    EXPECT_EQ(topic.num_partitions, partitions);
  }
}

TEST(TopicRules, ALimitCanBeReachedButNotExceeded) {
  const TenantLimits limits{.topics = 2, .partitions = 10};
  EXPECT_EQ(exceeded_topic_limit(limits, {1, 4}, {1, 6}), std::nullopt);
  EXPECT_EQ(exceeded_topic_limit(limits, {3, 4}, {0, 6}), std::nullopt);
  EXPECT_EQ(
      exceeded_topic_limit(limits, {2, 4}, {1, 1}),
      "This cluster may have 2 topics, and has 2. The limit is max.topics. Delete topics, or ask for a higher limit.");
  EXPECT_EQ(exceeded_topic_limit(limits, {1, 4}, {1, 7}),
            "This cluster may have 10 partitions, and would have 11. The limit is max.partitions. Delete topics, or "
            "ask for a higher limit.");
}

TEST(TopicRules, OnlyTheOperatorCanPreallocate) {
  EXPECT_EQ(forbidden_topic_setting("preallocate", " TRUE "), "Only the operator of this cluster can set preallocate.");
  EXPECT_EQ(forbidden_topic_setting("preallocate", "false"), std::nullopt);
  EXPECT_EQ(forbidden_topic_setting("retention.ms", "1"), std::nullopt);
}

}  // namespace
}  // namespace muir::server
