#include "server/admin/http/request_gate.h"

#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "server/runtime/cpu_account.h"

namespace muir::server {
namespace {

TEST(RequestGate, KeepsRoomForOtherClientsWhileSomeHang) {
  RequestGate gate({.wait = {}});
  std::vector<std::shared_ptr<const void>> running;
  std::vector<int> counts(15);
  for (std::size_t client = 0; client < counts.size(); ++client) {
    while (auto turn = gate.enter(std::to_string(client))) {
      running.push_back(std::move(turn));
      ++counts[client];
    }
  }
  EXPECT_EQ(counts, (std::vector{2, 2, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 0}));
  running.pop_back();
  EXPECT_TRUE(gate.enter("new"));
}

TEST(RequestGate, RunsAWaitingRequestAfterTheEarlierOne) {
  RequestGate gate({.running_each = 1, .wait = std::chrono::hours(1)});
  auto first = gate.enter("acme");
  const std::jthread second([&gate] { EXPECT_TRUE(gate.enter("acme")); });
  first.reset();
}

TEST(RequestGate, StopsOnlyTheClientThatHasUsedItsCpuTime) {
  RequestGate gate({.time_per_cpu_time = 1'000'000, .wait = {}});
  auto turn = gate.enter("acme");
  const auto end = CpuAccount::thread_time() + std::chrono::milliseconds(1);
  while (CpuAccount::thread_time() < end) continue;
  turn.reset();
  EXPECT_FALSE(gate.enter("acme"));
  EXPECT_TRUE(gate.enter("zenith"));
}

}  // namespace
}  // namespace muir::server
