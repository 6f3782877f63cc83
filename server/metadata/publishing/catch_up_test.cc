#include "server/metadata/publishing/catch_up.h"

#include <gtest/gtest.h>

#include "server/metadata/image/metadata_changes.h"

namespace muir::server {
namespace {

using Ids = std::vector<std::int32_t>;

const Uuid kTopic = Uuid::from_halves(7, 7);
const Uuid kOnlineDirectory = Uuid::from_halves(8, 8);

// Broker 2 of three, and one topic.
class CatchUpOfABroker : public ::testing::Test {
 protected:
  CatchUpOfABroker() {
    for (const std::int32_t id : {1, 2, 3}) add_broker(id, false);
    wire::TopicRecord topic;
    topic.name = "orders";
    topic.topic_id = kTopic;
    EXPECT_TRUE(image_.topics.apply(topic, changes_));
  }

  void add_broker(std::int32_t id, bool is_fenced) {
    wire::RegisterBrokerRecord broker;
    broker.broker_id = id;
    broker.fenced = is_fenced;
    broker.log_dirs = {kOnlineDirectory};
    EXPECT_TRUE(image_.cluster.apply(broker, changes_));
  }

  static wire::PartitionRecord partition(std::int32_t index, std::int32_t leader, Ids isr) {
    wire::PartitionRecord record;
    record.topic_id = kTopic;
    record.partition_id = index;
    record.replicas = {1, 2, 3};
    record.directories.assign(3, kOnlineDirectory);
    record.isr = std::move(isr);
    record.leader = leader;
    return record;
  }

  void set(const wire::PartitionRecord& record) { EXPECT_TRUE(image_.topics.apply(record, changes_)); }
  std::size_t to_copy() { return catch_up_.replicas_to_copy(image_); }

  MetadataImage image_;
  MetadataChanges changes_;
  CatchUp catch_up_{NodeId{2}, 2};
};

TEST_F(CatchUpOfABroker, EndsWhenEachReplicaHasBeenInSyncOnce) {
  set(partition(0, 1, {1, 3}));
  set(partition(1, 1, {1, 3}));
  catch_up_.begin(image_);
  EXPECT_EQ(to_copy(), 2U);
  set(partition(0, 1, {1, 2, 3}));
  EXPECT_EQ(to_copy(), 1U);
  set(partition(0, 1, {1, 3}));
  set(partition(1, 1, {1, 2, 3}));
  EXPECT_EQ(to_copy(), 0U);
}

TEST_F(CatchUpOfABroker, DoesNotWaitForAReplicaWhileItsKeyIsMissing) {
  set(partition(0, 1, {1, 3}));
  catch_up_.begin(image_);
  EXPECT_EQ(catch_up_.replicas_to_copy(image_, [](std::string_view) { return true; }), 0U);
  EXPECT_EQ(to_copy(), 1U);
}

TEST_F(CatchUpOfABroker, IgnoresReassignmentsAndLaterPartitions) {
  auto moving = partition(0, 1, {1, 3});
  moving.adding_replicas = {2};
  set(moving);
  catch_up_.begin(image_);
  set(partition(1, 1, {1, 3}));
  EXPECT_EQ(to_copy(), 0U);
}

TEST_F(CatchUpOfABroker, WaitsForAPartitionOnlyWhileItHasALeader) {
  set(partition(0, -1, {1}));
  catch_up_.begin(image_);
  EXPECT_EQ(to_copy(), 0U);
  set(partition(0, 1, {1}));
  EXPECT_EQ(to_copy(), 1U);
}

TEST_F(CatchUpOfABroker, DoesNotWaitForAnOfflineDirectory) {
  auto lost = partition(0, 1, {1, 3});
  lost.directories[1] = Uuid::from_halves(9, 9);
  set(lost);
  catch_up_.begin(image_);
  EXPECT_EQ(to_copy(), 0U);
}

TEST_F(CatchUpOfABroker, WaitsForAReplicaWhoseDiskWasReplaced) {
  auto replaced = partition(0, 1, {1, 3});
  replaced.directories[1] = Uuid::from_halves(9, 9);
  set(replaced);
  CatchUp with_one_directory(NodeId{2}, 1);
  with_one_directory.begin(image_);
  EXPECT_EQ(with_one_directory.replicas_to_copy(image_), 1U);
}

TEST_F(CatchUpOfABroker, WaitsForAReplicaThatLeftItsIsrOnAFullDisk) {
  auto withdrawn = partition(0, 1, {1, 3});
  withdrawn.directories[1] = kLostDirectory;
  set(withdrawn);
  CatchUp with_one_directory(NodeId{2}, 1);
  with_one_directory.begin(image_);
  EXPECT_EQ(with_one_directory.replicas_to_copy(image_), 1U);
}

TEST_F(CatchUpOfABroker, ForgetsADeletedTopic) {
  set(partition(0, 1, {1, 3}));
  catch_up_.begin(image_);
  wire::RemoveTopicRecord removal;
  removal.topic_id = kTopic;
  ASSERT_TRUE(image_.topics.apply(removal, changes_));
  EXPECT_EQ(to_copy(), 0U);
}

TEST_F(CatchUpOfABroker, LetsOneOfTwoBrokersThatCopyFromEachOtherBeReady) {
  set(partition(0, 2, {1, 2}));
  set(partition(1, 3, {1, 3}));
  CatchUp other(NodeId{3}, 1);
  other.begin(image_);
  catch_up_.begin(image_);
  EXPECT_EQ(to_copy(), 0U);
  EXPECT_EQ(other.replicas_to_copy(image_), 1U);
  add_broker(3, true);
  EXPECT_EQ(to_copy(), 1U);
}

}  // namespace
}  // namespace muir::server
