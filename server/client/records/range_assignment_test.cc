#include "server/client/records/range_assignment.h"

#include <gmock/gmock.h>

namespace muir::server {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(RangeAssignment, GivesTheFirstMembersOneMorePartition) {
  const auto assigned = assign_ranges({{"a", {"t"}}, {"b", {"t"}}, {"c", {"t"}}}, {{"t", 5}});
  EXPECT_THAT(assigned.at("a").at("t"), ElementsAre(0, 1));
  EXPECT_THAT(assigned.at("b").at("t"), ElementsAre(2, 3));
  EXPECT_THAT(assigned.at("c").at("t"), ElementsAre(4));
}

TEST(RangeAssignment, AssignsEachTopicToItsSubscribersOnly) {
  const auto assigned = assign_ranges({{"a", {"t", "u"}}, {"b", {"u", "missing"}}}, {{"t", 2}, {"u", 2}});
  EXPECT_THAT(assigned.at("a").at("t"), ElementsAre(0, 1));
  EXPECT_THAT(assigned.at("a").at("u"), ElementsAre(0));
  EXPECT_THAT(assigned.at("b").at("u"), ElementsAre(1));
  EXPECT_FALSE(assigned.at("b").contains("missing"));
}

TEST(RangeAssignment, LeavesMembersWithoutPartitionsIfThereAreTooFew) {
  const auto assigned = assign_ranges({{"a", {"t"}}, {"b", {"t"}}}, {{"t", 1}});
  EXPECT_THAT(assigned.at("b"), IsEmpty());
}

TEST(RangeAssignment, DecodesWhatItEncodes) {
  const auto subscription = encode_subscription({"t"});
  ASSERT_TRUE(subscription);
  EXPECT_THAT(*decode_subscription(*subscription), ElementsAre("t"));
  const auto assignment = encode_assignment({{"t", {1, 2}}, {"u", {3}}});
  ASSERT_TRUE(assignment);
  EXPECT_THAT(decode_assignment(*assignment)->at("t"), ElementsAre(1, 2));
  EXPECT_THAT(decode_assignment(*assignment)->at("u"), ElementsAre(3));
  EXPECT_THAT(*decode_assignment({}), IsEmpty());
  EXPECT_FALSE(decode_subscription(as_bytes("x")));
}

}  // namespace
}  // namespace muir::server
