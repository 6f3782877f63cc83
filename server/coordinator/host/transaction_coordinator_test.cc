#include "server/coordinator/host/transaction_coordinator.h"

#include <gtest/gtest.h>

#include "server/replica/partitions/partitions_testing.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;
using testing::Pending;
using wire::ErrorCode;

const std::vector<NodeId> kBothReplicas{NodeId{1}, NodeId{2}};
const Uuid kStateTopicId = Uuid::from_halves(1, 1);
const Uuid kOrdersId = Uuid::from_halves(2, 2);
const PartitionSet kOrders{{"orders", 1}, {"orders", 2}};
constexpr std::string_view kId = "payments";

Task<Result<ProducerId>> fresh_id() { co_return ProducerId{7}; }

Task<bool> ended(Task<void> task) {
  co_await task;
  co_return true;
}

Task<bool> publish_here(MetadataCache& cache, MetadataImagePtr image) {
  cache.publish(std::move(image));
  co_return true;
}

// One partition of __transaction_state, and two partitions of a topic on different shards.
struct TransactionCoordinatorTest : ::testing::Test, testing::TestBroker {
  ~TransactionCoordinatorTest() override {
    start(a, ended(coordinator.stop_serving()));
    pass(6s);  // A record may still wait for a replica.
    run(a, ended(coordinator.close()));
  }

  std::shared_ptr<Partition> open_in(const Uuid& topic, int index) {
    topic_id = topic;
    return open_leader(index);
  }

  static void add_topic(MetadataImage& image, std::string_view name, const Uuid& id, const std::vector<int>& indexes,
                        int epoch) {
    MetadataChanges changes;
    EXPECT_TRUE(image.topics.apply(wire::TopicRecord{.name = name, .topic_id = id}, changes));
    for (const int index : indexes) {
      wire::PartitionRecord record{.partition_id = index, .topic_id = id, .replicas = {1, 2}, .isr = {1, 2}};
      record.leader = 1;
      record.leader_epoch = epoch;
      EXPECT_TRUE(image.topics.apply(record, changes));
    }
  }

  static MetadataImagePtr image_with(bool has_orders, int coordinator_epoch = 0) {
    auto image = std::make_shared<MetadataImage>();
    add_topic(*image, kTransactionStateTopic.name, kStateTopicId, {0}, coordinator_epoch);
    if (has_orders) add_topic(*image, "orders", kOrdersId, {1, 2}, 0);
    return image;
  }

  void tell_coordinator(const MetadataImagePtr& image) {
    const MetadataChanges changes{.is_snapshot = true};
    run(a, ended(coordinator.apply(image, changes)));
  }
  void tell_shards(const MetadataImagePtr& image) {
    for (Shard* const shard : {&a, &b}) run(*shard, publish_here(metadata, image));
  }
  void publish(const MetadataImagePtr& image) {
    tell_coordinator(image);
    tell_shards(image);
  }

  void begin_transaction() {
    publish(image_with(true));
    who.producer = run(a, coordinator.init_producer_id({kId, 60'000})).producer;
    EXPECT_EQ(run(a, coordinator.ask_coordinator(who, kOrders)), same_error_for(kOrders, ErrorCode::NONE));
  }
  Pending<ProducerGrant> commit() { return start(a, coordinator.end_transaction(who, true)); }

  TransactionMachine::Entry entry() {
    TransactionMachine::Entry found;
    run(a, coordinator.for_each([&found](const TransactionMachine& machine) { found = *machine.find(kId); }));
    return found;
  }

  static std::int64_t markers_in(const std::shared_ptr<Partition>& partition) {
    return partition->log().log_end_offset().value;
  }

  std::shared_ptr<Partition> state = open_in(kStateTopicId, 0);
  std::shared_ptr<Partition> first = open_in(kOrdersId, 1);
  std::shared_ptr<Partition> second = open_in(kOrdersId, 2);
  MetadataCache metadata{2};
  const BrokerConfig config = BrokerConfig::load(BrokerConfig::embedded_default()).value();
  GroupCluster cluster{[this] { return metadata.image(); }, std::make_shared<const BrokerConfig>(config)};
  GroupCoordinator groups{replicas, NodeId{1}, {}, cluster};
  TransactionCoordinator coordinator{config, {replicas, metadata, groups, fresh_id, [](Shard& shard) {
                                                return NodeDialer(shard, nullptr,
                                                                  std::make_shared<const NodeSecurity>(), {});
                                              }}};
  TransactionalProducer who{kId, {}, TransactionVersion::v2};
};

TEST_F(TransactionCoordinatorTest, WritesOneMarkerWithTheNextEpochToEachPartition) {
  begin_transaction();

  EXPECT_EQ((*commit())->producer.epoch, 1);

  EXPECT_EQ(entry().metadata.state, TransactionState::complete_commit);
  for (const auto& partition : {first, second}) {
    EXPECT_EQ(markers_in(partition), 1);
    EXPECT_EQ(partition->log().producers().find(who.producer.id)->producer_epoch, 1);
  }
}

TEST_F(TransactionCoordinatorTest, WritesNoMarkerBeforeTheReplicasHaveTheDecision) {
  begin_transaction();
  lead(state, kBothReplicas, kBothReplicas, 1);

  const auto committed = commit();
  pass(6s);
  EXPECT_EQ((*committed)->error, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_EQ(markers_in(first), 0);

  EXPECT_TRUE(read(state, state->log().log_end_offset().value, {FetchIsolation::log_end, true, NodeId{2}, 102}));
  pass(1s);
  EXPECT_EQ(markers_in(first), 1) << "the decision counts although its response was an error";
}

TEST_F(TransactionCoordinatorTest, RepeatsOnlyTheMarkersThatHaveFailed) {
  begin_transaction();
  follow(second, 1);

  EXPECT_EQ((*commit())->error, ErrorCode::NONE);
  pass(1s);
  EXPECT_EQ(entry().metadata.state, TransactionState::prepare_commit);
  EXPECT_EQ(entry().unmarked, (PartitionSet{{"orders", 2}}));

  lead(second, {NodeId{1}}, {NodeId{1}}, 2);
  pass(1s);
  EXPECT_EQ(entry().metadata.state, TransactionState::complete_commit);
  EXPECT_EQ(markers_in(first), 1);
  EXPECT_EQ(markers_in(second), 1);
}

TEST_F(TransactionCoordinatorTest, TheNextCoordinatorCompletesAPreparedTransaction) {
  begin_transaction();
  follow(second, 1);
  commit();

  lead(state, {NodeId{1}}, {NodeId{1}}, 5);
  publish(image_with(true, 5));
  lead(second, {NodeId{1}}, {NodeId{1}}, 2);
  pass(1s);

  EXPECT_EQ(entry().metadata.state, TransactionState::complete_commit);
  EXPECT_EQ(markers_in(second), 1) << "the former coordinator has stopped";
  EXPECT_EQ(second->log().producers().find(who.producer.id)->coordinator_epoch, 5);
}

TEST_F(TransactionCoordinatorTest, SkipsADeletedTopic) {
  begin_transaction();
  publish(image_with(false));

  commit();

  EXPECT_EQ(entry().metadata.state, TransactionState::complete_commit);
}

TEST_F(TransactionCoordinatorTest, DoesNotSkipATopicThatItsShardDoesNotKnowYet) {
  begin_transaction();
  tell_shards(image_with(false));

  commit();
  EXPECT_EQ(entry().metadata.state, TransactionState::prepare_commit);

  tell_shards(image_with(true));
  pass(1s);
  EXPECT_EQ(markers_in(first), 1);
}

TEST_F(TransactionCoordinatorTest, StopsWhileMarkersAreMissing) {
  begin_transaction();
  follow(second, 1);
  commit();

  run(a, ended(coordinator.stop_serving()));

  EXPECT_TRUE(*start(a, ended(coordinator.close())));
  EXPECT_EQ((*commit())->error, ErrorCode::NOT_COORDINATOR);
}

}  // namespace
}  // namespace muir::server
