#include "server/replica/following/follower_session.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

PartitionKey key_of(int partition) { return {Uuid::from_halves(7, 7), PartitionId{partition}}; }

struct FollowerSessionTest : ::testing::Test {
  FollowerSession session;
  std::vector<int> forgotten;  // By the last request.

  void SetUp() override {
    for (const int partition : {0, 1, 2}) session.want(key_of(partition), {});
  }

  // Returns the partitions of the next request in their order.
  std::vector<int> request() {
    wire::FetchRequest request;
    session.write(1024, request);
    forgotten.clear();
    for (const auto& topic : request.forgotten_topics_data)
      forgotten.insert(forgotten.end(), topic.partitions.begin(), topic.partitions.end());
    std::vector<int> order;
    for (const auto& topic : request.topics)
      for (const auto& partition : topic.partitions) order.push_back(partition.partition);
    return order;
  }

  void respond(std::int32_t session_id, const std::vector<int>& with_records) {
    session.accepted(session_id);
    for (const int partition : with_records) session.got_records(key_of(partition));
  }
};

TEST_F(FollowerSessionTest, WithoutASessionThePartitionsTakeTurns) {
  for (int round = 0; round < 7; ++round) {
    const int first = request().front();
    EXPECT_EQ(first, round % 3);
    respond(0, {first});
  }
}

TEST_F(FollowerSessionTest, APartitionWhoseBatchDidNotFitComesFirst) {
  request();
  respond(0, {0, 2});
  EXPECT_EQ(request(), (std::vector{1, 0, 2}));
}

TEST_F(FollowerSessionTest, InASessionOnlyChangesAreSent) {
  EXPECT_EQ(request(), (std::vector{0, 1, 2}));
  respond(5, {1});
  session.want(key_of(0), {});
  session.want(key_of(1), {{.fetch_offset = Offset{9}}});
  EXPECT_EQ(request(), std::vector{1});
  session.reset();
  EXPECT_EQ(request(), (std::vector{0, 2, 1}));
}

TEST_F(FollowerSessionTest, OnlyAPartitionThatTheLeaderKnowsIsForgotten) {
  request();
  respond(5, {});
  session.want(key_of(3), {});
  for (const int partition : {1, 2, 3}) session.drop(key_of(partition));
  session.want(key_of(2), {});

  EXPECT_TRUE(request().empty());
  EXPECT_EQ(forgotten, std::vector{1});
  EXPECT_EQ(session.sent(key_of(1)), nullptr);
  respond(5, {});
  session.want(key_of(1), {});
  EXPECT_EQ(request(), std::vector{1});
  EXPECT_TRUE(forgotten.empty());
}

}  // namespace
}  // namespace muir::server
