#include "server/request/response_size.h"

#include <string>

#include <gtest/gtest.h>

#include "wire/schema/broker_heartbeat_response.h"
#include "wire/schema/consumer_group_heartbeat_response.h"
#include "wire/schema/describe_groups_response.h"
#include "wire/schema/describe_producers_request.h"
#include "wire/schema/describe_producers_response.h"
#include "wire/schema/join_group_response.h"

namespace muir::server {
namespace {

using Groups = wire::DescribeGroupsResponse;

TEST(ResponseSize, CountsEveryViewOfTheSameText) {
  const std::string metadata(1000, 'm');
  Groups response;
  response.groups.resize(3);
  for (auto& group : response.groups) {
    group.group_id = "group";
    group.members.emplace_back().member_metadata = as_bytes(metadata);
  }
  const std::size_t structs = sizeof(response.groups[0]) + sizeof(response.groups[0].members[0]);

  EXPECT_EQ(text_bytes(*Groups::table().body, &response), 3 * 1005U);
  EXPECT_EQ(response_bytes(*Groups::table().body, &response), 3 * (2 * 1005U + structs));
}

TEST(ResponseSize, CountsTheNameOfATopicForEachOfItsPartitions) {
  const std::string name(30'000, 'n');
  wire::DescribeProducersRequest request;
  request.topics.emplace_back().partition_indexes.resize(1000);
  const wire::StructTable& table = *request.table().body;
  const std::size_t without_name = bytes_of_results(table, &request);
  request.topics[0].name = name;

  EXPECT_GT(without_name, 1000 * sizeof(wire::DescribeProducersResponse::PartitionResponse));
  EXPECT_EQ(bytes_of_results(table, &request) - without_name, 1000 * (2 * name.size()));
}

TEST(ResponseSize, FindsListsOfResultsAtAnyDepth) {
  EXPECT_TRUE(has_list_of_results(*Groups::table().body));
  EXPECT_TRUE(has_list_of_results(*wire::DescribeProducersResponse::table().body));
}

// The limit must not end the membership of a group or of a cluster.
TEST(ResponseSize, FindsNoListOfResultsInHeartbeats) {
  EXPECT_FALSE(has_list_of_results(*wire::ConsumerGroupHeartbeatResponse::table().body));
  EXPECT_FALSE(has_list_of_results(*wire::JoinGroupResponse::table().body));
  EXPECT_FALSE(has_list_of_results(*wire::BrokerHeartbeatResponse::table().body));
}

}  // namespace
}  // namespace muir::server
