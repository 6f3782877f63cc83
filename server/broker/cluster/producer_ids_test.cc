#include "server/broker/cluster/producer_ids.h"

#include <gtest/gtest.h>

#include "server/kraft/channel/controller_channel.h"
#include "server/runtime/pool.h"

namespace muir::server {
namespace {

TEST(ProducerIds, FailWithAnErrorThatProducersRetryWhileNoControllerIsActive) {
  const NodeId self{1};
  ActiveController active;
  active.set({.id = self});  // The request fails in this process, without a connection.
  const std::vector<Shard*> shards;
  Pool pool(0);
  RemoteController remote(self, active, shards, pool, nullptr, {});
  ControllerChannel controller(nullptr, remote);
  ProducerIds ids(self, [] { return 7; }, controller);

  const auto id = ids.next().run_inline();

  ASSERT_FALSE(id);
  EXPECT_EQ(id.error(), HandlerErrc::no_producer_ids);
}

}  // namespace
}  // namespace muir::server
