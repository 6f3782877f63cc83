#include "server/kraft/controller/state/irregular_partitions.h"

#include <gtest/gtest.h>

#include "server/kraft/controller/controller_testing.h"

namespace muir::server {
namespace {

// Broker 1 is the preferred leader of one partition, and broker 2 of all others.
struct IrregularPartitionsTest : ::testing::Test {
  IrregularPartitionsTest() {
    for (std::int32_t id = 1; id <= 3; ++id) cluster.start_broker(id);
    cluster.create("idle", std::vector<std::vector<std::int32_t>>(1000, {2, 3}));
    cluster.create("moved", {{1, 2}});
  }

  // Replays the log, and returns the names of the topics of the partitions in the index.
  std::vector<std::string> indexed() const {
    ControllerState state;
    MetadataChanges changes;
    Offset offset{0};
    for (const OwnedBytes& frame : cluster.log) {
      EXPECT_TRUE(state.apply(frame, offset, changes));
      ++offset;
    }
    std::vector<std::string> names;
    state.irregular_partitions.visit_while(state.image.topics, [&](const TopicImage& topic, auto, const auto&) {
      names.push_back(topic.name.name);
      return true;
    });
    return names;
  }

  Uuid id_of(std::string_view topic) const {
    return cluster.controller.image().topics.find(StoredTopicView{topic})->id;
  }

  void change_moved(wire::PartitionChangeRecord record) {
    record.topic_id = id_of("moved");
    record.partition_id = 0;
    cluster.append({frame_of(record)});
  }

  ControllerFixture cluster;
  const std::vector<std::string> only_moved{"moved"};
};

TEST_F(IrregularPartitionsTest, HasAPartitionUntilItsPreferredReplicaLeadsAgain) {
  EXPECT_TRUE(indexed().empty());
  cluster.heartbeat(1, true);
  EXPECT_EQ(indexed(), only_moved);
  cluster.heartbeat(1, false);
  EXPECT_TRUE(cluster.controller.balance_leaders(cluster.context()).records.empty());
  wire::PartitionChangeRecord in_sync;
  in_sync.isr = {2, 1};
  change_moved(in_sync);

  cluster.append(cluster.controller.balance_leaders(cluster.context()).records);

  EXPECT_EQ(cluster.partition("moved").leader, NodeId{1});
  EXPECT_TRUE(indexed().empty());
}

TEST_F(IrregularPartitionsTest, HasAReassignedPartitionUntilItsTopicIsDeleted) {
  wire::PartitionChangeRecord reassignment;
  reassignment.removing_replicas = std::vector<std::int32_t>{2};
  change_moved(reassignment);
  EXPECT_EQ(indexed(), only_moved);

  cluster.append({frame_of(wire::RemoveTopicRecord{.topic_id = id_of("moved")})});

  EXPECT_TRUE(indexed().empty());
}

TEST_F(IrregularPartitionsTest, ASnapshotRestoresIt) {
  cluster.heartbeat(1, true);

  cluster.log = cluster.controller.image().to_records();

  EXPECT_EQ(indexed(), only_moved);
}

}  // namespace
}  // namespace muir::server
