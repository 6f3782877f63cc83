#include "server/config/container/image_family.h"

#include <gtest/gtest.h>

#include "server/config/container/container_files_testing.h"

namespace muir::server {
namespace {

TEST(ImageFamily, IsTheOneThatIsNamed) {
  for (const std::string_view name : {"apache", "confluent", "bitnami"}) {
    const auto choice = choose_family(name, {{"KAFKA_CFG_NODE_ID", "1"}}, fake_files());
    ASSERT_TRUE(choice);
    EXPECT_EQ(to_text(choice->family), name);
  }
  EXPECT_FALSE(choose_family("strimzi", {}, fake_files()));
}

TEST(ImageFamily, FollowsFromTheVariables) {
  const auto guess = [](const Environment& environment) { return *choose_family("auto", environment, fake_files()); };
  EXPECT_EQ(guess({}).family, ImageFamily::apache);
  EXPECT_EQ(guess({{"KAFKA_NODE_ID", "1"}, {"PATH", "/bin"}}).variable, "KAFKA_NODE_ID");
  EXPECT_EQ(guess({{"KAFKA_NODE_ID", "1"}, {"KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE", "false"}}).family,
            ImageFamily::confluent);
  EXPECT_EQ(guess({{"ALLOW_PLAINTEXT_LISTENER", "yes"}, {"KAFKA_BROKER_ID", "1"}}).family, ImageFamily::bitnami);
}

}  // namespace
}  // namespace muir::server
