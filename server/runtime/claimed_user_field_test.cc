#include "server/runtime/claimed_user_field.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(ClaimedUserField, CutsALongNameBetweenTwoLetters) {
  EXPECT_EQ(claimed_user_field("payments").value, "payments");
  EXPECT_TRUE(claimed_user_field("").key.empty());
  const std::string first(99, 'a');
  EXPECT_EQ(claimed_user_field(first + "b").value, first + "b");
  EXPECT_EQ(claimed_user_field(first + "\u00e9" + std::string(100'000, 'c')).value, first + "...");
}

}  // namespace
}  // namespace muir::server
