#include "server/kraft/channel/pending_requests.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

Instant at_second(int second) { return Instant{std::chrono::seconds{second}}; }

TEST(PendingRequests, ARequestCountsUntilItsResultIsPublished) {
  PendingRequests requests;
  requests.begin(at_second(1));
  requests.begin(at_second(1));
  requests.end(at_second(1), at_second(2));
  EXPECT_TRUE(requests.has_begun_by(at_second(1), at_second(1000)));
  requests.end(at_second(1), at_second(1000));
  EXPECT_TRUE(requests.has_begun_by(at_second(1), at_second(1000)));
  EXPECT_FALSE(requests.has_begun_by(at_second(1), at_second(1001)));
}

TEST(PendingRequests, ALoopOfLaterRequestsDoesNotProlongAWait) {
  PendingRequests requests;
  requests.begin(at_second(0));
  for (int second = 1; second < 100; ++second) {
    requests.begin(at_second(second));
    requests.end(at_second(second - 1), at_second(second));
    EXPECT_EQ(requests.has_begun_by(at_second(5), at_second(second)), second < 7);
  }
}

}  // namespace
}  // namespace muir::server
