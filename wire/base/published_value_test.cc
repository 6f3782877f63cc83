#include "wire/base/published_value.h"

#include <string>
#include <thread>

#include <gtest/gtest.h>

namespace muir {
namespace {

TEST(PublishedValue, KeepsTwoValuesOfOneTypeApart) {
  PublishedValue<std::string> one("a");
  const PublishedValue<std::string> other("b");
  EXPECT_EQ(one.get(), "a");
  EXPECT_EQ(other.get(), "b");
  one.set("c");
  EXPECT_EQ(one.get(), "c");
}

TEST(PublishedValue, ShowsAnotherThreadOnlyNewerValues) {
  constexpr int kLast = 1000;
  PublishedValue<int> value(0);
  const std::jthread writer([&] {
    for (int i = 1; i <= kLast; ++i) value.set(i);
  });
  for (int seen = 0; seen < kLast; std::this_thread::yield()) {
    const int next = value.get();
    ASSERT_GE(next, seen);
    seen = next;
  }
}

}  // namespace
}  // namespace muir
