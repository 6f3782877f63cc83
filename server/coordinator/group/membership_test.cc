#include "server/coordinator/group/membership.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(StaticMemberIndex, KeepsTheOtherMemberOfAnInstance) {
  for (const bool removes_old : {true, false}) {
    StaticMembers members;
    members.add("instance", "old");
    members.add("instance", "new");
    members.remove("instance", removes_old ? "old" : "new");
    ASSERT_NE(members.find("instance"), nullptr);
    EXPECT_EQ(*members.find("instance"), removes_old ? "new" : "old");
    members.remove("instance", removes_old ? "new" : "old");
    EXPECT_EQ(members.find("instance"), nullptr);
  }
}

}  // namespace
}  // namespace muir::server
