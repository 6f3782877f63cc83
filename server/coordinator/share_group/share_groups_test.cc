#include "server/coordinator/share_group/share_groups.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <random>

#include <gtest/gtest.h>

#include "server/metadata/image/metadata_changes.h"
#include "wire/base/check.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;
using wire::ErrorCode;
using Commands = std::vector<ShareStateCommand>;
using Names = std::vector<std::string>;

constexpr std::string_view kGroup = "queue";

// MUIR_SEED repeats one seed.  MUIR_SEEDS sets how many are tried.
std::vector<std::uint64_t> seeds() {
  if (const char* const one = std::getenv("MUIR_SEED")) return {std::stoull(one)};
  const char* const count = std::getenv("MUIR_SEEDS");
  std::vector<std::uint64_t> all(count != nullptr ? std::stoull(count) : 20);
  for (std::uint64_t& seed : all) seed = std::random_device{}();
  return all;
}

std::size_t count_of(const SharedPartitions& partitions) {
  std::size_t count = 0;
  for (const auto& [topic, indexes] : partitions) count += indexes.size();
  return count;
}

std::shared_ptr<const BrokerConfig> config_with(ConfigMap settings) {
  settings.emplace("group.share.assignment.interval.ms", "0");
  settings.merge(BrokerConfig::embedded_default());
  auto config = BrokerConfig::load(std::move(settings));
  CHECK(config.has_value());
  return std::make_shared<const BrokerConfig>(std::move(*config));
}

// A group coordinator on a log in memory, and the topics of its cluster.
class Coordinator {
 public:
  explicit Coordinator(std::shared_ptr<const BrokerConfig> config = config_with({}))
      : cluster_([this] { return image_; }, std::move(config)) {
    restart();
  }

  // Creates a topic, or adds partitions to it.
  Uuid set_topic(std::string_view name, std::int32_t partitions) {
    MetadataImage& image = next_image();
    wire::TopicRecord topic;
    topic.name = name;
    topic.topic_id = Uuid::from_halves(1, static_cast<std::uint64_t>(image.last_offset.value));
    if (find_topic(name) == nullptr) CHECK(image.topics.apply(topic, changes_));
    wire::PartitionRecord partition;
    partition.topic_id = find_topic(name)->id;
    partition.replicas = partition.isr = {1};
    for (partition.partition_id = 0; partition.partition_id < partitions; ++partition.partition_id)
      CHECK(image.topics.apply(partition, changes_));
    return partition.topic_id;
  }

  void delete_topic(const Uuid& id) {
    wire::RemoveTopicRecord record;
    record.topic_id = id;
    CHECK(next_image().topics.apply(record, changes_));
  }

  const TopicImage* find_topic(std::string_view name) const { return image_->topics.find(StoredTopicView(name)); }

  std::unique_ptr<GroupMachine> load(const std::vector<CoordinatorRecord>& records) {
    auto loaded = std::make_unique<GroupMachine>(settings_, Uuid::random);
    loaded->add_kind(std::make_unique<ShareGroups>(*loaded, cluster_));
    for (const CoordinatorRecord& record : records) replay(*loaded, record);
    Effects none;
    loaded->loaded(now_, none);
    return loaded;
  }
  void restart() { machine = load(log); }

  ShareGroups& groups() const { return machine->kind<ShareGroups>(); }
  const ShareGroup& group() const { return *groups().find(kGroup); }

  // Returns the result of `decide`, or an empty one if the log refuses its records.
  template <class F>
  auto run(F decide) {
    Effects effects;
    auto result = decide(effects);
    const bool fails = refuses_appends && !effects.records.empty();
    if (!fails) {
      effects.accept();
      for (const CoordinatorRecord& record : effects.records) replay(*machine, log.emplace_back(record));
    }
    Effects none;
    if (effects.stored) effects.stored(fails ? std::optional(ErrorCode::NOT_COORDINATOR) : std::nullopt, now_, none);
    return fails ? decltype(result){} : result;
  }

  ShareHeartbeatResult send(std::string_view member, std::int32_t epoch, std::optional<Names> topics = std::nullopt) {
    const ShareHeartbeatCommand command{kGroup, member, epoch, std::nullopt, std::move(topics), "app", "/127.0.0.1"};
    return run([&](Effects& effects) { return groups().heartbeat(command, now_, effects); });
  }

  ShareHeartbeatResult heartbeat(std::string_view member) {
    return send(member, group().find_member(member)->assignment.epoch);
  }

  void end(Commands commands, ErrorCode error = ErrorCode::NONE) {
    for (ShareStateCommand& command : commands) command.result.error = error;
    run([&](Effects& effects) { return groups().end_change(kGroup, commands, effects), true; });
  }

  // Joins, and returns the heartbeat after the initialization.
  ShareHeartbeatResult join(std::string_view member, Names topics = {"jobs"}) {
    end(send(member, 0, std::move(topics)).initializations);
    return heartbeat(member);
  }

  ShareStateChange alter(const ShareStartOffsets& offsets) {
    return run([&](Effects& effects) { return groups().alter_offsets(kGroup, offsets, now_, effects); });
  }

  ShareStateChange delete_offsets(const std::set<Uuid>& topics) {
    return run([&](Effects& effects) { return groups().delete_offsets(kGroup, &topics, now_, effects); });
  }

  ErrorCode delete_group() {
    return run([&](Effects& effects) { return machine->delete_group(kGroup, effects); });
  }

  void advance(milliseconds by) {
    now_ = {now_.instant + by, now_.wall_ms + by.count()};
    while (*machine->next_deadline() <= now_.instant)
      run([&](Effects& effects) { return machine->tick(now_, effects), true; });
  }

  std::unique_ptr<GroupMachine> machine;
  std::vector<CoordinatorRecord> log;
  bool refuses_appends = false;

 private:
  MetadataImage& next_image() {
    image_ = std::make_shared<MetadataImage>(*image_);
    ++image_->last_offset;
    return *image_;
  }

  static void replay(GroupMachine& into, const CoordinatorRecord& record) {
    const auto value = record.value ? std::optional<ByteView>(*record.value) : std::nullopt;
    EXPECT_TRUE(into.replay({Offset{0}, kNoProducerId, record.key, value}, false));
  }

  std::shared_ptr<MetadataImage> image_ = std::make_shared<MetadataImage>();
  MetadataChanges changes_;
  const GroupSettings settings_;
  GroupCluster cluster_;
  Moment now_{Instant{std::chrono::hours{1}}, 1'700'000'000'000};
};

TEST(ShareGroups, AssignsPartitionsOnlyAfterTheirStateIsInitialized) {
  Coordinator coordinator;
  const Uuid jobs = coordinator.set_topic("jobs", 2);
  const ShareHeartbeatResult joined = coordinator.send("a", 0, Names{"jobs"});
  EXPECT_EQ(joined.member_epoch, 2);
  EXPECT_EQ(joined.assignment, SharedPartitions());
  ASSERT_EQ(joined.initializations.size(), 2U);
  EXPECT_EQ(joined.initializations[0].state, (ShareState{.state_epoch = 2, .start_offset = -1}));
  EXPECT_TRUE(coordinator.heartbeat("a").initializations.empty());
  coordinator.end(joined.initializations);
  const ShareHeartbeatResult assigned = coordinator.heartbeat("a");
  EXPECT_EQ(assigned.member_epoch, 3);
  EXPECT_EQ(assigned.assignment, (SharedPartitions{{jobs, {0, 1}}}));
}

TEST(ShareGroups, AHeartbeatThatChangesNothingWritesNothing) {
  Coordinator coordinator;
  coordinator.set_topic("jobs", 2);
  coordinator.join("a");
  const std::size_t records = coordinator.log.size();
  EXPECT_FALSE(coordinator.heartbeat("a").assignment);
  coordinator.set_topic("other", 1);
  EXPECT_TRUE(coordinator.send("a", 3, Names{"jobs"}).assignment);
  EXPECT_EQ(coordinator.log.size(), records);
}

TEST(ShareGroups, SeveralMembersShareOnePartition) {
  Coordinator coordinator;
  const SharedPartitions all{{coordinator.set_topic("jobs", 1), {0}}};
  coordinator.join("a");
  EXPECT_EQ(coordinator.send("b", 0, Names{"jobs"}).assignment, all);
  EXPECT_EQ(coordinator.group().targets.at("a"), all);
}

TEST(ShareGroups, AnAddedPartitionIsReadFromItsBeginning) {
  Coordinator coordinator;
  coordinator.set_topic("jobs", 1);
  coordinator.join("a");
  coordinator.heartbeat("a");
  coordinator.set_topic("jobs", 2);
  const Commands added = coordinator.heartbeat("a").initializations;
  ASSERT_EQ(added.size(), 1U);
  EXPECT_EQ(added[0].key.partition, 1);
  EXPECT_EQ(added[0].state.start_offset, 0);
}

TEST(ShareGroups, RepeatsAnInitializationThatFailedOrWasLost) {
  Coordinator coordinator;
  coordinator.set_topic("jobs", 1);
  coordinator.end(coordinator.send("a", 0, Names{"jobs"}).initializations, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_EQ(coordinator.heartbeat("a").initializations.size(), 1U);
  coordinator.restart();
  EXPECT_TRUE(coordinator.heartbeat("a").initializations.empty());
  coordinator.advance(milliseconds(30'000));
  EXPECT_EQ(coordinator.heartbeat("a").initializations.at(0).state.start_offset, -1);
}

TEST(ShareGroups, ARepeatedInitializationFencesAndReplacesTheOneThatHangs) {
  Coordinator coordinator;
  const Uuid jobs = coordinator.set_topic("jobs", 1);
  const Commands first = coordinator.send("a", 0, Names{"jobs"}).initializations;
  coordinator.advance(milliseconds(30'000));
  const Commands second = coordinator.heartbeat("a").initializations;
  EXPECT_GT(second.at(0).state.state_epoch, first.at(0).state.state_epoch);
  coordinator.end(first);
  const ShareHeartbeatResult waiting = coordinator.heartbeat("a");
  EXPECT_FALSE(waiting.assignment);
  EXPECT_TRUE(waiting.initializations.empty());
  coordinator.end(second);
  EXPECT_EQ(coordinator.heartbeat("a").assignment, (SharedPartitions{{jobs, {0}}}));
}

TEST(ShareGroups, AcceptsOnlyTheCurrentAndThePreviousEpoch) {
  Coordinator coordinator;
  coordinator.set_topic("jobs", 1);
  EXPECT_EQ(coordinator.send("a", 1).error.message, "Share group queue not found.");
  coordinator.join("a");
  EXPECT_EQ(coordinator.send("a", 2).member_epoch, 3);
  EXPECT_EQ(coordinator.send("a", 1).error.code, ErrorCode::FENCED_MEMBER_EPOCH);
  EXPECT_EQ(coordinator.send("a", 4).error.code, ErrorCode::FENCED_MEMBER_EPOCH);
  EXPECT_EQ(coordinator.send("b", 3).error.code, ErrorCode::UNKNOWN_MEMBER_ID);
}

TEST(ShareGroups, AFullGroupRefusesOnlyNewMembers) {
  Coordinator coordinator(config_with({{"group.share.max.size", "1"}}));
  coordinator.join("a");
  EXPECT_EQ(coordinator.send("b", 0, Names{"jobs"}).error.code, ErrorCode::GROUP_MAX_SIZE_REACHED);
  EXPECT_FALSE(coordinator.send("a", 0, Names{"jobs"}).error.failed());
}

TEST(ShareGroups, WaitsForTheAssignmentInterval) {
  Coordinator coordinator(config_with({{"group.share.assignment.interval.ms", "1000"}}));
  coordinator.set_topic("jobs", 1);
  EXPECT_EQ(coordinator.join("a").member_epoch, 2);
  coordinator.advance(milliseconds(1000));
  EXPECT_EQ(coordinator.heartbeat("a").member_epoch, 3);
}

TEST(ShareGroups, RemovesASilentMemberEvenIfTheFirstWriteFails) {
  Coordinator coordinator;
  coordinator.join("a");
  coordinator.restart();
  coordinator.advance(milliseconds(44'999));
  coordinator.refuses_appends = true;
  coordinator.advance(milliseconds(1));
  EXPECT_EQ(coordinator.group().state(), "Stable");
  coordinator.refuses_appends = false;
  coordinator.advance(milliseconds(500));
  EXPECT_EQ(coordinator.group().state(), "Empty");
  coordinator.advance(std::chrono::days(30));
  EXPECT_TRUE(coordinator.groups().has(kGroup));
}

TEST(ShareGroups, OffsetsChangeOnlyWhileTheGroupIsEmpty) {
  Coordinator coordinator;
  const Uuid jobs = coordinator.set_topic("jobs", 2);
  coordinator.join("a");
  EXPECT_EQ(coordinator.alter({{jobs, {{0, 5}}}}).error.code, ErrorCode::NON_EMPTY_GROUP);
  EXPECT_EQ(coordinator.delete_offsets({jobs}).error.code, ErrorCode::NON_EMPTY_GROUP);
  EXPECT_EQ(coordinator.delete_group(), ErrorCode::NON_EMPTY_GROUP);
  coordinator.send("a", -1);
  const Commands altered = coordinator.alter({{jobs, {{0, 5}}}}).commands;
  EXPECT_EQ(altered.at(0).state, (ShareState{.state_epoch = 4, .start_offset = 5}));
}

TEST(ShareGroups, RemembersADeletionUntilItHasSucceeded) {
  Coordinator coordinator;
  const Uuid jobs = coordinator.set_topic("jobs", 2);
  coordinator.end(coordinator.alter({{jobs, {{0, 5}}}}).commands);
  coordinator.end(coordinator.delete_offsets({jobs}).commands, ErrorCode::NOT_COORDINATOR);
  coordinator.restart();
  const Commands again = coordinator.delete_offsets({jobs}).commands;
  EXPECT_EQ(again.size(), 2U);
  coordinator.end(again);
  EXPECT_TRUE(coordinator.group().state_topics.empty());
  EXPECT_EQ(coordinator.delete_group(), ErrorCode::NONE);
  EXPECT_FALSE(coordinator.groups().has(kGroup));
}

TEST(ShareGroups, InitializesNothingWhileItsDeletionRuns) {
  Coordinator coordinator;
  const Uuid jobs = coordinator.set_topic("jobs", 1);
  coordinator.end(coordinator.alter({{jobs, {{0, 5}}}}).commands);
  const Commands deletion = coordinator.delete_offsets({jobs}).commands;
  EXPECT_TRUE(coordinator.send("a", 0, Names{"jobs"}).initializations.empty());
  coordinator.end(deletion);
  EXPECT_EQ(coordinator.heartbeat("a").initializations.size(), 1U);
}

TEST(ShareGroups, ATopicThatIsCreatedAgainIsANewTopic) {
  Coordinator coordinator;
  const Uuid old = coordinator.set_topic("jobs", 1);
  coordinator.join("a");
  coordinator.delete_topic(old);
  const Uuid jobs = coordinator.set_topic("jobs", 1);
  const ShareHeartbeatResult revoked = coordinator.heartbeat("a");
  EXPECT_EQ(revoked.assignment, SharedPartitions());
  coordinator.end(revoked.initializations);
  EXPECT_EQ(coordinator.heartbeat("a").assignment, (SharedPartitions{{jobs, {0}}}));
  EXPECT_FALSE(coordinator.group().state_topics.contains(old));
}

// Keeps the last record of each key among the first `end`.
std::vector<CoordinatorRecord> compact(const std::vector<CoordinatorRecord>& log, std::size_t end) {
  std::map<OwnedBytes, std::size_t> last;
  for (std::size_t i = 0; i < end; ++i) last[log[i].key] = i;
  std::vector<CoordinatorRecord> kept;
  for (std::size_t i = 0; i < log.size(); ++i) {
    if (i >= end || (last.at(log[i].key) == i && log[i].value)) kept.push_back(log[i]);
  }
  return kept;
}

void run_random_command(Coordinator& coordinator, std::mt19937_64& random, std::vector<Commands>& running) {
  const auto below = [&random](unsigned limit) { return static_cast<std::int32_t>(random() % limit); };
  const std::string member = "m" + std::to_string(below(3));
  const std::string name = "t" + std::to_string(below(3));
  const TopicImage* const topic = coordinator.find_topic(name);
  const Uuid id = topic != nullptr ? topic->id : kZeroUuid;
  const ShareGroup* const group = coordinator.groups().find(kGroup);
  const std::int32_t choice = below(20);
  if (choice < 3) {
    running.push_back(coordinator.send(member, 0, below(2) == 0 ? Names{name} : Names{"t0", "t1"}).initializations);
  } else if (choice < 7 && group != nullptr && group->members.contains(member)) {
    running.push_back(coordinator.heartbeat(member).initializations);
  } else if (choice < 10) {
    coordinator.send(member, -1);
  } else if (choice < 14 && !running.empty()) {
    coordinator.end(running.back(), below(4) == 0 ? ErrorCode::NOT_COORDINATOR : ErrorCode::NONE);
    running.pop_back();
  } else if (choice < 15) {
    coordinator.set_topic(name, 1 + below(4));
  } else if (choice == 15 && topic != nullptr) {
    coordinator.delete_topic(id);
  } else if (choice == 16) {
    running.push_back(
        (below(2) == 0 ? coordinator.alter({{id, {{0, 3}}}}) : coordinator.delete_offsets({id})).commands);
  } else if (choice == 17) {
    coordinator.delete_group();
  } else if (choice == 18) {
    coordinator.restart();
  } else {
    coordinator.advance(milliseconds(below(30'000)));
  }
}

// After some heartbeats without failures, the members have all partitions of their topics, and no others.
void expect_complete_assignment(Coordinator& coordinator) {
  coordinator.refuses_appends = false;
  coordinator.advance(milliseconds(30'000));
  coordinator.join("m0", {"t0", "t2"});
  const auto members = coordinator.group().members;
  for (int round = 0; round < 3; ++round) {
    for (const auto& [id, member] : members) coordinator.end(coordinator.heartbeat(id).initializations);
  }
  SharedPartitions assigned, expected;
  for (const auto& [id, member] : coordinator.group().members) {
    EXPECT_EQ(member.assignment.epoch, coordinator.group().epoch);
    for (const auto& [topic, indexes] : member.assignment.partitions)
      assigned[topic].insert(indexes.begin(), indexes.end());
    for (const std::string& name : member.metadata.topics) {
      const TopicImage* const topic = coordinator.find_topic(name);
      if (topic == nullptr) continue;
      for (const auto& [index, registration] : topic->partitions) expected[topic->id].insert(index.value);
    }
  }
  EXPECT_EQ(assigned, expected);
}

TEST(ShareGroups, LiveStateEqualsReplayedStateAlsoAfterCompaction) {
  const auto config = config_with({});
  for (const std::uint64_t seed : seeds()) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937_64 random(seed);
    Coordinator coordinator(config);
    std::vector<Commands> running;
    for (int step = 0; step < 150; ++step) {
      coordinator.refuses_appends = random() % 10 == 0;
      run_random_command(coordinator, random, running);
      if (step % 15 != 14) continue;
      const ShareGroup* const live = coordinator.groups().find(kGroup);
      for (const std::size_t end : {std::size_t{0}, random() % (coordinator.log.size() + 1)}) {
        const auto loaded = coordinator.load(compact(coordinator.log, end));
        const ShareGroup* const replayed = loaded->kind<ShareGroups>().find(kGroup);
        ASSERT_EQ(replayed != nullptr, live != nullptr);
        ASSERT_TRUE(live == nullptr || *replayed == *live);
      }
    }
    expect_complete_assignment(coordinator);
  }
}

std::vector<SharedPartitions> assign(const std::vector<SharedPartitions>& current, const SharedPartitions& partitions) {
  std::set<Uuid> topics;
  for (const auto& [topic, indexes] : partitions) topics.insert(topic);
  std::vector<ShareSubscriber> members;
  members.reserve(current.size());
  for (const SharedPartitions& assignment : current) members.push_back({topics, &assignment});
  return assign_simple(members, partitions);
}

TEST(SimpleAssignor, IsBalancedCompleteAndStable) {
  for (const std::uint64_t seed : seeds()) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937_64 random(seed);
    std::vector<SharedPartitions> assignments;
    for (int round = 0; round < 10; ++round) {
      SharedPartitions partitions;
      for (auto count = 1 + random() % 20; count > 0; --count)
        partitions[Uuid::from_halves(1, random() % 2)].insert(static_cast<std::int32_t>(random() % 8));
      std::ranges::shuffle(assignments, random);
      assignments.resize(1 + random() % 20);
      assignments = assign(assignments, partitions);
      std::map<std::pair<Uuid, std::int32_t>, std::size_t> sharers;
      std::set<std::size_t> loads;
      for (const SharedPartitions& assignment : assignments) {
        loads.insert(count_of(assignment));
        for (const auto& [topic, indexes] : assignment) {
          for (const std::int32_t index : indexes) ++sharers[{topic, index}];
        }
      }
      const std::size_t size = count_of(partitions);
      ASSERT_EQ(sharers.size(), size);
      for (const auto& [partition, count] : sharers) {
        ASSERT_TRUE(partitions.at(partition.first).contains(partition.second));
        ASSERT_EQ(count, (assignments.size() + size - 1) / size);
      }
      ASSERT_LE(*loads.rbegin() - *loads.begin(), 1U);
      ASSERT_EQ(assign(assignments, partitions), assignments);
    }
  }
}

TEST(SimpleAssignor, MovesOnlyThePartitionsThatANewMemberNeeds) {
  const Uuid topic = Uuid::from_halves(1, 1);
  const auto assigned = assign({{{topic, {0, 2, 4}}}, {{topic, {1, 3, 5}}}, {}}, {{topic, {0, 1, 2, 3, 4, 5}}});
  EXPECT_EQ(assigned, (std::vector<SharedPartitions>{{{topic, {0, 2}}}, {{topic, {1, 3}}}, {{topic, {4, 5}}}}));
}

TEST(SimpleAssignor, DistributesEachTopicAmongItsSubscribers) {
  const Uuid a = Uuid::from_halves(1, 1);
  const Uuid b = Uuid::from_halves(1, 2);
  const auto assigned = assign_simple({{{a}}, {{a, b}}}, {{a, {0}}, {b, {0, 1}}});
  EXPECT_EQ(assigned, (std::vector<SharedPartitions>{{{a, {0}}}, {{a, {0}}, {b, {0, 1}}}}));
}

}  // namespace
}  // namespace muir::server
