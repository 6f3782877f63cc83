#include "server/runtime/metrics/shard_metrics.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(ShardMetrics, LimitsTheUpstreamBrokersAndKeepsTheKnownOnes) {
  ShardMetrics metrics;
  const UpstreamMetrics* const first = &metrics.upstream("PLAINTEXT", "0");
  for (std::size_t i = 0; i < ShardMetrics::kUpstreamsMax + 7; ++i)
    ++metrics.upstream("PLAINTEXT", std::to_string(i)).events[UpstreamEvent::opened];
  EXPECT_EQ(metrics.upstreams.size(), ShardMetrics::kUpstreamsMax + 1);
  EXPECT_EQ(metrics.upstream("PLAINTEXT", "other").events[UpstreamEvent::opened], 7U);
  EXPECT_EQ(&metrics.upstream("PLAINTEXT", "0"), first);
}

}  // namespace
}  // namespace muir::server
