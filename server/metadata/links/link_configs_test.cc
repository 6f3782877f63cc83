#include "server/metadata/links/link_configs.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(LinkConfigs, AStoredLinkLosesOnlyTheSettingThatIsRemoved) {
  const ConfigMap stored{{"phase", "copying"}, {"setting:failover.undo.ms", "0"}, {"setting:standby", "true"}};
  EXPECT_EQ(link_of_configs("standby", stored).settings, (ConfigMap{{"standby", "true"}}));
}

}  // namespace
}  // namespace muir::server
