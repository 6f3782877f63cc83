#include "server/proxy/links/switch_decisions.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using Heard = SwitchDecisions::Heard;
using enum LinkPhase;
using enum ProxySide;

ProxyOrder order(LinkPhase phase, std::int64_t version, std::int64_t generation = 0) {
  return {phase, version, version, generation};
}

bool serves(const SwitchDecisions& proxy, ProxySide side) { return proxy.gate() == GateState{side, GateMode::open}; }
bool is_stopped(const SwitchDecisions& proxy) { return proxy.gate().mode == GateMode::stopped; }

TEST(SwitchDecisions, ForwardsNothingUntilTheDestinationHasResponded) {
  SwitchDecisions proxy(false);
  proxy.fail(false);
  ASSERT_EQ(proxy.polled(), upstream);
  EXPECT_EQ(proxy.hear(order(none, 1)), Heard::misplaced);
  EXPECT_TRUE(is_stopped(proxy));
  ASSERT_EQ(proxy.polled(), destination);
  EXPECT_EQ(proxy.version(), -1);
  proxy.hear(order(none, 1));
  EXPECT_TRUE(serves(proxy, upstream));
}

TEST(SwitchDecisions, RarelyAsksAClusterThatHasRejectedThePoll) {
  SwitchDecisions proxy(true);
  int polls = 0;
  for (int i = 0; i < 2 * SwitchDecisions::kFailuresPerRetry; ++i) {
    polls += proxy.polled() == upstream ? 1 : 0;
    proxy.fail(proxy.polled() == upstream);
    EXPECT_TRUE(serves(proxy, upstream));
  }
  EXPECT_EQ(polls, 2);
}

TEST(SwitchDecisions, HoldsThroughFailuresAndOutdatedOrders) {
  SwitchDecisions proxy(false);
  proxy.hear(order(holding, 5));
  proxy.fail(true);
  EXPECT_EQ(proxy.hear(order(copying, 4)), Heard::outdated);
  EXPECT_EQ(proxy.hear({holding, 6, 5, 0}), Heard::nothing_new);
  EXPECT_EQ(proxy.gate().mode, GateMode::holding);
  EXPECT_EQ(proxy.hear(order(holding, 9)), Heard::new_phase);
  proxy.hear(order(copying, 10));
  EXPECT_TRUE(serves(proxy, upstream));
}

TEST(SwitchDecisions, FollowsAnyNumberOfReversals) {
  SwitchDecisions proxy(false);
  ProxyOrder earlier = order(none, 1);
  for (std::int64_t generation = 0; generation < 5; ++generation) {
    const ProxySide home = generation % 2 == 0 ? destination : upstream;
    const std::int64_t version = 10 * generation + (home == destination ? 1000 : 0);
    ASSERT_EQ(proxy.polled(), home);
    proxy.hear(order(copying, version, generation));
    EXPECT_TRUE(serves(proxy, other_side(home)));
    EXPECT_TRUE(proxy.follows_polled());
    proxy.hear(order(promoting, version + 1, generation));
    EXPECT_TRUE(is_stopped(proxy));
    proxy.hear(order(promoted, version + 2, generation));
    proxy.hear(order(reversed, version + 3, generation));
    EXPECT_TRUE(serves(proxy, home));
    EXPECT_EQ(proxy.version(), -1);
    EXPECT_EQ(proxy.hear(earlier), Heard::nothing_new);
    EXPECT_FALSE(proxy.follows_polled());
    earlier = order(reversed, version + 3, generation);
  }
}

TEST(SwitchDecisions, NeedsBothSidesIfItStartsAfterAReversal) {
  SwitchDecisions proxy(false);
  proxy.hear(order(reversed, 9));
  proxy.fail(true);
  EXPECT_TRUE(is_stopped(proxy));
  for (const ProxyOrder& next : {order(none, 1), order(none, 7, 1), order(copying, 3, 1), order(retired, 8, 1)}) {
    SwitchDecisions copy = proxy;
    copy.hear(next);
    EXPECT_TRUE(serves(copy, next.phase == retired ? upstream : destination));
  }
}

TEST(SwitchDecisions, StartsWithoutTheDestinationAfterTheWayBack) {
  SwitchDecisions proxy(false);
  proxy.fail(false);
  proxy.hear(order(promoted, 9, 1));
  EXPECT_TRUE(serves(proxy, upstream));
  EXPECT_EQ(proxy.polled(), upstream);
}

TEST(SwitchDecisions, StopsUntilItHasRegisteredAgain) {
  SwitchDecisions proxy(false);
  proxy.hear(order(copying, 3));
  proxy.lose_registration();
  EXPECT_EQ(proxy.hear(order(copying, 2)), Heard::outdated);
  EXPECT_TRUE(is_stopped(proxy));
  EXPECT_EQ(proxy.version(), -1);
  EXPECT_EQ(proxy.hear({copying, 5, 3, 0}), Heard::new_phase);
  EXPECT_TRUE(serves(proxy, upstream));
}

}  // namespace
}  // namespace muir::server
