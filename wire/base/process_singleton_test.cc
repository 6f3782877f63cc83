#include "wire/base/process_singleton.h"

#include <future>

#include <gtest/gtest.h>

namespace muir {
namespace {

TEST(ProcessSingleton, IsOneObjectForAllThreads) {
  struct Shared {};
  auto other = std::async(std::launch::async, [] { return &process_singleton<Shared>(); });
  const Shared* const own = &process_singleton<Shared>();
  EXPECT_EQ(other.get(), own);
}

TEST(ProcessSingleton, MayUseAnotherOneInItsConstructor) {
  struct Inner {};
  struct Outer {
    Inner* inner = &process_singleton<Inner>();
  };
  const Outer& outer = process_singleton<Outer>();
  EXPECT_EQ(outer.inner, &process_singleton<Inner>());
}

}  // namespace
}  // namespace muir
