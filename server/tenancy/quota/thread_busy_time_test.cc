#include "server/tenancy/quota/thread_busy_time.h"

#include <ctime>

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using namespace std::chrono_literals;

TEST(ThreadBusyTime, IncludesTheTimeOnAProcessor) {
  const auto before = thread_busy_time();
  const std::clock_t end = std::clock() + CLOCKS_PER_SEC / 50;
  while (std::clock() < end) {
  }
  EXPECT_GE(thread_busy_time() - before, 10ms);
}

}  // namespace
}  // namespace muir::server
