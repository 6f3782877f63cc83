#include "server/tenancy/tenant/unknown_tags.h"

#include <gtest/gtest.h>

#include "wire/schema/describe_topic_partitions_response.h"

namespace muir::server {
namespace {

TEST(DropUnknownTags, ReachesEveryStructAndKeepsTheKnownFields) {
  wire::DescribeTopicPartitionsResponse response{
      .topics = {{.name = "a"}, {.name = "b", .partitions = {{.leader_id = 1}}}}, .next_cursor = {{.topic_name = "c"}}};
  const auto without_tags = response;
  for (wire::UnknownTags* tags :
       {&response.unknown_tagged_fields, &response.topics[1].unknown_tagged_fields,
        &response.topics[1].partitions[0].unknown_tagged_fields, &response.next_cursor->unknown_tagged_fields})
    tags->add(9, as_bytes("a host of the cluster"));
  ASSERT_FALSE(response == without_tags);

  drop_unknown_tags(response.table(), &response);

  EXPECT_TRUE(response == without_tags);
}

}  // namespace
}  // namespace muir::server
