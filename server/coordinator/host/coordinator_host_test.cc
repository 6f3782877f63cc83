#include "server/coordinator/host/coordinator_host.h"

#include <gtest/gtest.h>

#include "server/metadata/links/link_configs.h"
#include "server/metadata/publishing/metadata_lease.h"
#include "server/replica/partitions/partitions_testing.h"

namespace muir::server {
namespace {

using testing::Pending;
using wire::ErrorCode;

const StoredTopic kCounters{"__counters"};

// A minimal coordinator that counts how often each name was added.
class Counters final : public StateMachine {
 public:
  int add(std::string_view name, Effects& effects) {
    const ByteView key = as_bytes(name);
    effects.records.push_back({OwnedBytes(key.begin(), key.end()), OwnedBytes{}});
    const int next = count(name) + 1;
    if (auto waiting = waiting_.extract(std::string(name))) effects.answer(std::move(waiting.mapped()), next);
    return next;
  }

  // Calls `reply` when `name` is added the next time.
  void wait_for(std::string_view name, std::function<void(int)> reply) {
    waiting_.emplace(std::string(name), std::move(reply));
  }

  int count(std::string_view name) const {
    const auto found = counts_.find(name);
    return found == counts_.end() ? 0 : found->second;
  }

  bool replay(const ReplayedRecord& record, bool) override {
    ++counts_[std::string(as_text(record.key))];
    return true;
  }
  void replay_end_of_transaction(ProducerId, bool) override {}
  void loaded(Moment, Effects&) override {}
  void unloaded(Effects& effects) override {
    for (auto& [name, reply] : std::exchange(waiting_, {})) effects.answer(std::move(reply), -1);
  }
  std::optional<Instant> next_deadline() const override { return std::nullopt; }
  void tick(Moment, Effects&) override {}

 private:
  std::map<std::string, int, std::less<>> counts_;
  std::map<std::string, std::function<void(int)>, std::less<>> waiting_;
};

class CounterCoordinator final : public CoordinatorHost<Counters> {
 public:
  using CoordinatorHost::CoordinatorHost;
};

// Two partitions of the coordinator's topic, on two shards.
struct CoordinatorHostTest : ::testing::Test, testing::TestBroker {
  CoordinatorHostTest() {
    for (const auto& partition : partitions) lead(partition);
    publish(NodeId{1});
  }
  ~CoordinatorHostTest() override { run(a, ended(coordinator.stop())); }

  static Task<bool> ended(Task<void> task) {
    co_await task;
    co_return true;
  }

  // The metadata says that broker `leader` leads both partitions.
  void publish(NodeId leader, int epoch = 0) {
    auto next = std::make_shared<MetadataImage>();
    MetadataChanges changes;
    changes.is_snapshot = true;
    wire::TopicRecord topic;
    topic.name = kCounters.name;
    topic.topic_id = topic_id;
    ASSERT_TRUE(next->topics.apply(topic, changes));
    for (std::int32_t index = 0; index < 2; ++index) {
      wire::PartitionRecord record;
      record.topic_id = topic_id;
      record.partition_id = index;
      record.replicas = {1, 2};
      record.isr = {1, 2};
      record.leader = leader.value;
      record.leader_epoch = epoch;
      ASSERT_TRUE(next->topics.apply(record, changes));
    }
    image = std::move(next);
    EXPECT_TRUE(*start(a, ended(coordinator.apply(image, changes))));
  }

  Pending<CoordinatorOutcome<int>> add(const std::string& name) {
    const auto decide = [name](Counters& counters, Moment, Effects& effects) { return counters.add(name, effects); };
    return start(a, coordinator.execute(image, name, decide));
  }

  Pending<CoordinatorOutcome<int>> wait_for(const std::string& name) {
    const auto decide = [name](Counters& counters, auto reply, Moment, Effects&) { counters.wait_for(name, reply); };
    return start(a, coordinator.execute_and_wait<int>(image, name, decide));
  }

  int total() {
    int sum = 0;
    const auto read = [&sum](const Counters& counters) { sum += counters.count("x") + counters.count("y"); };
    EXPECT_TRUE(run(a, coordinator.for_each(read)));
    return sum;
  }

  std::vector<std::shared_ptr<Partition>> partitions{open(0), open(1)};
  CounterCoordinator coordinator{replicas, NodeId{1}, {kCounters, 2, {}}, [] { return std::make_unique<Counters>(); }};
  MetadataImagePtr image;
};

TEST_F(CoordinatorHostTest, LoadsAPartitionWhoseLogIsCreatedLater) {
  publish(NodeId{2});
  for (const auto& one : partitions) replicas.at_home_of(one->id().key).mark_offline(one->id().key);
  publish(NodeId{1});
  pass(std::chrono::seconds(1));
  EXPECT_EQ((*add("x"))->error, ErrorCode::NOT_COORDINATOR);
  EXPECT_EQ(total(), 0);
  EXPECT_FALSE(run(a, coordinator.partitions().are_settled()));

  for (const auto& one : partitions) replicas.at_home_of(one->id().key).host(one);
  pass(std::chrono::seconds(1));

  EXPECT_EQ((*add("x"))->value, 1);
}

TEST_F(CoordinatorHostTest, RunsEachCommandOnThePartitionOfItsKey) {
  ASSERT_NE(coordinator.partition_of(*image, "x"), coordinator.partition_of(*image, "y"));

  EXPECT_EQ((*add("x"))->value, 1);
  EXPECT_EQ((*add("x"))->value, 2);
  EXPECT_EQ((*add("y"))->value, 1);

  for (const char* const name : {"x", "y"}) {
    const auto& partition = partitions[static_cast<std::size_t>(coordinator.partition_of(*image, name).value)];
    EXPECT_EQ(partition->log().log_end_offset(), Offset{name[0] == 'x' ? 2 : 1});
  }
  EXPECT_EQ(total(), 3);
}

TEST_F(CoordinatorHostTest, RestoresItsStateFromTheLogAfterARestart) {
  add("x");
  add("y");

  publish(NodeId{1}, 1);

  EXPECT_EQ(total(), 2);
  EXPECT_EQ((*add("x"))->value, 2);
}

TEST_F(CoordinatorHostTest, StaysLoadedWhileTheLeaderStays) {
  const auto waiting = wait_for("x");

  for (const int epoch : {1, 2}) {
    for (const auto& partition : partitions) lead(partition, {NodeId{1}}, {NodeId{1}}, epoch);
    publish(NodeId{1}, epoch);
  }

  EXPECT_FALSE(*waiting);
  EXPECT_EQ((*add("x"))->error, ErrorCode::NONE);
  ASSERT_TRUE(*waiting);
  EXPECT_EQ((*waiting)->value, 1);
}

TEST_F(CoordinatorHostTest, LoadsAgainIfTheLeaderMayHaveMovedAwayAndBackBetweenTwoImages) {
  add("x");
  const auto waiting = wait_for("x");

  for (const auto& partition : partitions) lead(partition, {NodeId{1}}, {NodeId{1}}, 2);
  publish(NodeId{1}, 2);

  ASSERT_TRUE(*waiting);
  EXPECT_EQ((*waiting)->value, -1);
  EXPECT_EQ((*add("x"))->value, 2);
}

TEST_F(CoordinatorHostTest, AppliesAnImageWhileACommandWaitsForAReplica) {
  const std::vector<NodeId> both{NodeId{1}, NodeId{2}};
  for (const auto& partition : partitions) lead(partition, both, both, 2);
  const auto added = add("x");

  publish(NodeId{1}, 2);

  EXPECT_FALSE(*added);
  EXPECT_EQ(total(), 1);
  pass(std::chrono::seconds(6));
  EXPECT_EQ((*added)->error, ErrorCode::COORDINATOR_NOT_AVAILABLE);
}

TEST_F(CoordinatorHostTest, IsNotSettledWhileARecordIsNotCommitted) {
  const std::vector<NodeId> both{NodeId{1}, NodeId{2}};
  for (const auto& partition : partitions) lead(partition, both, both, 2);
  publish(NodeId{1}, 2);
  EXPECT_TRUE(run(a, coordinator.partitions().are_settled()));
  add("x");

  const auto is_settled = start(a, coordinator.partitions().are_settled());
  pass(std::chrono::seconds(6));

  EXPECT_EQ(*is_settled, false);
}

TEST_F(CoordinatorHostTest, IsNotSettledWhileALogIsDamaged) {
  add("x");
  publish(NodeId{2}, 1);
  for (const std::string& path : disk.paths())
    if (path.ends_with(".log") && !disk.content(path).empty()) disk.flip_bit(path, 8, 7);
  publish(NodeId{1}, 2);

  EXPECT_FALSE(run(a, coordinator.partitions().are_settled()));
}

TEST_F(CoordinatorHostTest, ACommandCanWaitForALaterOne) {
  const auto waiting = wait_for("x");
  EXPECT_FALSE(*waiting);

  add("x");

  ASSERT_TRUE(*waiting);
  EXPECT_EQ((*waiting)->value, 1);
}

TEST_F(CoordinatorHostTest, RefusesCommandsForPartitionsThatAnotherBrokerLeads) {
  const auto waiting = wait_for("x");

  publish(NodeId{2}, 1);

  ASSERT_TRUE(*waiting) << "the wait ends when this broker loses the leadership";
  EXPECT_EQ((*waiting)->value, -1);
  EXPECT_EQ((*add("x"))->error, ErrorCode::NOT_COORDINATOR);
}

// Broker 2 is in sync, and fetches only when a test says so.
struct LinkedCoordinatorTest : CoordinatorHostTest {
  LinkedCoordinatorTest() {
    const std::vector<NodeId> both{NodeId{1}, NodeId{2}};
    for (const auto& partition : partitions) lead(partition, both, both, 2);
    publish(NodeId{1}, 2);
    pass(kLongSilence);
    coordinator.use_lease(lease);
  }
  ~LinkedCoordinatorTest() override {
    lease.stop();
    pass_in_steps(2 * kLongSilence);
  }

  void pass_in_steps(std::chrono::milliseconds time) {
    constexpr std::chrono::milliseconds kStep{10};
    for (; time.count() > 0; time -= kStep) pass(kStep);
  }

  // The fake controller.  Each block has one id.
  Task<Result<std::pair<std::int64_t, std::int64_t>>> allocate() {
    ++allocations;
    if (controller_delay.count() > 0) co_await sleep_until(clock.now() + controller_delay);
    if (!has_controller) co_return ReplicaErrc::not_leader_or_follower;
    auto next = std::make_shared<MetadataImage>(*image);
    next->next_producer_id = allocations + 1;
    if (gets_metadata) image = std::move(next);
    co_return std::pair(allocations, allocations + 1);
  }

  void publish_link(LinkPhase phase, const std::string& prefix = "") {
    auto next = std::make_shared<MetadataImage>(*image);
    next->last_timestamp_ms = clock.wall_ms();
    const ConfigResource resource = link_resource("move");
    MetadataChanges changes;
    for (const auto& [key, value] : to_configs(LinkRecord{.phase = phase, .prefix = prefix})) {
      wire::ConfigRecord record;
      record.resource_type = static_cast<std::int8_t>(resource.type);
      record.resource_name = resource.name;
      record.name = key;
      record.value = value;
      ASSERT_TRUE(next->configs.apply(record, changes));
    }
    image = std::move(next);
    EXPECT_TRUE(*start(a, ended(coordinator.apply(image, changes))));
  }

  Pending<CoordinatorOutcome<int>> count(std::string_view name) {
    return start(a, coordinator.read(image, name, [name](const Counters& counters) { return counters.count(name); }));
  }

  bool serves_at_once(std::string_view name) {
    const auto counted = count(name);
    return *counted && (*counted)->error == ErrorCode::NONE;
  }

  static constexpr std::chrono::seconds kLongSilence{6};
  bool has_controller = false;
  bool gets_metadata = true;
  std::chrono::milliseconds controller_delay{0};
  std::int64_t allocations = 0;
  MetadataLease lease{a, image, [this] { return allocate(); }};
};

TEST_F(LinkedCoordinatorTest, ServesWithoutItsFollowersAfterOneRecordOfTheController) {
  has_controller = true;
  publish_link(LinkPhase::copying);
  const std::vector commands{count("x"), count("y"), count("x")};
  pass_in_steps(std::chrono::milliseconds(200));

  for (const auto& command : commands) EXPECT_TRUE(*command && (*command)->error == ErrorCode::NONE);
  EXPECT_TRUE(serves_at_once("x"));
  EXPECT_EQ(allocations, 1);
}

TEST_F(LinkedCoordinatorTest, TrustsNeitherATimestampNorARecordThatItHasNotApplied) {
  has_controller = true;
  gets_metadata = false;
  publish_link(LinkPhase::copying);
  const auto counted = count("x");
  pass_in_steps(kLongSilence);

  ASSERT_TRUE(*counted);
  EXPECT_EQ((*counted)->error, ErrorCode::NOT_COORDINATOR);
}

TEST_F(LinkedCoordinatorTest, ASlowControllerExtendsNeitherTheWaitNorTheLease) {
  has_controller = true;
  controller_delay = kLongSilence;
  const Instant began = clock.now();
  const auto is_confirmed = start(a, lease.confirm(began, began + std::chrono::seconds(1)));
  pass_in_steps(std::chrono::seconds(2));
  EXPECT_EQ(*is_confirmed, false);

  pass_in_steps(kLongSilence);
  EXPECT_TRUE(lease.covers(began));
  EXPECT_FALSE(lease.covers(began + std::chrono::seconds(1)));
}

TEST_F(LinkedCoordinatorTest, LimitsTheRateOfFailingRenewals) {
  publish_link(LinkPhase::copying);
  for (int i = 0; i < 100; ++i) count("x");
  pass_in_steps(std::chrono::seconds(1));

  EXPECT_GT(allocations, 1);
  EXPECT_LE(allocations, 10);
}

TEST_F(LinkedCoordinatorTest, RefusesAllCommandsIfItMayHaveMissedTheSwitch) {
  publish_link(LinkPhase::copying);
  has_controller = true;
  EXPECT_TRUE(run(a, lease.pass_barrier()));
  EXPECT_TRUE(serves_at_once("x"));
  has_controller = false;
  pass(kLongSilence);

  const std::string name = "x";
  const std::vector commands{count("x"), count("y"), add(name), wait_for(name)};
  pass(kLongSilence);
  turns();  // Delivers what the timers of the second shard have sent.

  for (const auto& command : commands) {
    ASSERT_TRUE(*command);
    EXPECT_EQ((*command)->error, ErrorCode::NOT_COORDINATOR);
  }
  EXPECT_EQ(total(), 0);
}

TEST_F(LinkedCoordinatorTest, ServesWithoutAControllerWhileItsFollowersFetch) {
  publish_link(LinkPhase::copying);
  pass(kLongSilence);
  const auto counted = count("x");
  for (int fetches = 0; fetches < 2; ++fetches) {  // The first may have waited in the socket.
    pass(std::chrono::milliseconds(1));
    EXPECT_FALSE(*counted);
    for (const auto& partition : partitions)
      EXPECT_TRUE(read(partition, 0, {FetchIsolation::log_end, true, NodeId{2}, 102}));
    pass(std::chrono::milliseconds(100));
  }

  ASSERT_TRUE(*counted);
  EXPECT_EQ((*counted)->error, ErrorCode::NONE);
  EXPECT_TRUE(serves_at_once("x"));
}

TEST_F(LinkedCoordinatorTest, DoesNotDelayKeysThatNoLinkWillImport) {
  EXPECT_TRUE(serves_at_once("x"));

  publish_link(LinkPhase::copying, "x");
  pass(kLongSilence);
  EXPECT_FALSE(serves_at_once("x"));
  EXPECT_TRUE(serves_at_once("y"));

  publish_link(LinkPhase::promoted, "x");
  pass(kLongSilence);
  EXPECT_TRUE(serves_at_once("x"));
}

TEST_F(LinkedCoordinatorTest, EndsTheWaitForFollowersWhenItLosesThePartition) {
  publish_link(LinkPhase::copying);
  pass(kLongSilence);
  const auto counted = count("x");

  publish(NodeId{2}, 3);
  pass(std::chrono::milliseconds(100));

  ASSERT_TRUE(*counted);
  EXPECT_EQ((*counted)->error, ErrorCode::NOT_COORDINATOR);
}

}  // namespace
}  // namespace muir::server
