// Randomized tests of the assignors and of whole groups.  MUIR_SEEDS sets the number of seeds, and MUIR_SEED repeats
// one.
#include <array>
#include <cstdlib>
#include <random>
#include <set>

#include <gtest/gtest.h>

#include "server/coordinator/consumer_group/consumer_testing.h"
#include "server/coordinator/group/topics_hash.h"

namespace muir::server::consumer {
namespace {

using namespace std::chrono_literals;
using wire::ErrorCode;
using Harness = ConsumerTestHarness;

class Random {
 public:
  explicit Random(std::uint64_t seed) : engine_(seed) {}
  std::size_t below(std::size_t count) { return engine_() % count; }
  bool one_in(std::size_t count) { return below(count) == 0; }

 private:
  std::mt19937_64 engine_;
};

void for_each_seed(std::uint64_t count, const std::function<void(Random&)>& test) {
  const char* const one = std::getenv("MUIR_SEED");
  const char* const many = std::getenv("MUIR_SEEDS");
  const std::uint64_t first = one != nullptr ? std::stoull(one) : 0;
  if (many != nullptr) count = std::stoull(many);
  for (std::uint64_t seed = first; seed < first + (one != nullptr ? 1 : count) && !::testing::Test::HasFailure();
       ++seed) {
    SCOPED_TRACE("MUIR_SEED=" + std::to_string(seed));
    Random random(seed);
    test(random);
  }
}

// --- assignors

AssignorInput random_group(Random& random, bool is_homogeneous) {
  AssignorInput input;
  input.previous.resize(1 + random.below(12));
  const std::size_t topics = 1 + random.below(5);
  for (std::size_t topic = 0; topic < topics; ++topic) {
    std::vector<AssignorInput::MemberIndex> list;
    for (AssignorInput::MemberIndex member = 0; member < input.previous.size(); ++member) {
      const bool is_last_chance = list.empty() && member + 1 == input.previous.size();
      if (is_homogeneous || is_last_chance || random.one_in(2)) list.push_back(member);
    }
    auto& lists = input.subscriber_lists;
    const auto index = static_cast<std::size_t>(std::ranges::find(lists, list) - lists.begin());
    if (index == lists.size()) lists.push_back(list);
    input.topics.push_back({Uuid::from_halves(0, topic), random.below(20), index});
  }
  return input;
}

void set_previous(AssignorInput& input, const std::vector<Partitions>& targets) {
  for (std::size_t member = 0; member < targets.size(); ++member) input.previous[member] = &targets[member];
}

// Returns the owners of each topic's partitions, after checking that each has one and that it is a subscriber.
std::vector<std::vector<std::size_t>> owners_of(const AssignorInput& input, const std::vector<Partitions>& targets) {
  std::map<PartitionKey, std::size_t> owner_of;
  for (std::size_t member = 0; member < targets.size(); ++member) {
    EXPECT_TRUE(std::ranges::is_sorted(targets[member]));
    for (const auto& partition : targets[member]) EXPECT_TRUE(owner_of.emplace(partition, member).second);
  }
  std::vector<std::vector<std::size_t>> owners;
  for (const auto& topic : input.topics) {
    owners.emplace_back();
    for (std::int32_t index = 0; std::cmp_less(index, topic.partitions); ++index) {
      owners.back().push_back(owner_of.at({topic.id, PartitionId{index}}));
      owner_of.erase({topic.id, PartitionId{index}});
      EXPECT_TRUE(std::ranges::binary_search(input.subscriber_lists[topic.subscribers], owners.back().back()));
    }
  }
  EXPECT_TRUE(owner_of.empty());
  return owners;
}

TEST(UniformAssignor, BalancesFromAnyPreviousTargetsAndThenMovesNothing) {
  for_each_seed(500, [](Random& random) {
    AssignorInput input = random_group(random, random.one_in(2));
    std::vector<Partitions> previous(input.previous.size());
    for (Partitions& target : previous) {
      for (std::size_t i = random.below(30); i > 0; --i) {
        target.push_back(
            {Uuid::from_halves(0, random.below(6)), PartitionId{static_cast<std::int32_t>(random.below(22)) - 1}});
      }
      target = to_sorted(target);
    }
    set_previous(input, previous);
    const std::vector<Partitions> targets = assign(Assignor::uniform, input);
    const auto owners = owners_of(input, targets);
    for (std::size_t topic = 0; topic < owners.size(); ++topic) {
      for (const std::size_t owner : owners[topic]) {
        for (const auto other : input.subscriber_lists[input.topics[topic].subscribers]) {
          ASSERT_LE(targets[owner].size(), targets[other].size() + 1);
        }
      }
    }
    set_previous(input, targets);
    EXPECT_EQ(assign(Assignor::uniform, input), targets);
  });
}

TEST(UniformAssignor, MovesOnlyThePartitionsOfAMemberThatJoinsOrLeaves) {
  for_each_seed(500, [](Random& random) {
    AssignorInput input = random_group(random, true);
    const std::vector<Partitions> before = assign(Assignor::uniform, input);
    set_previous(input, before);
    auto& members = input.subscriber_lists.front();
    members.push_back(static_cast<AssignorInput::MemberIndex>(before.size()));
    input.previous.push_back(nullptr);
    const std::vector<Partitions> joined = assign(Assignor::uniform, input);
    for (std::size_t i = 0; i < before.size(); ++i) EXPECT_TRUE(std::ranges::includes(before[i], joined[i]));
    set_previous(input, joined);
    members.erase(members.begin() + static_cast<std::ptrdiff_t>(random.below(members.size())));
    const std::vector<Partitions> left = assign(Assignor::uniform, input);
    owners_of(input, left);
    for (const auto i : members) EXPECT_TRUE(std::ranges::includes(left[i], joined[i]));
  });
}

TEST(RangeAssignor, DividesEachTopicIntoConsecutiveRangesWithTheLongerOnesFirst) {
  for_each_seed(500, [](Random& random) {
    const AssignorInput input = random_group(random, random.one_in(2));
    const auto owners = owners_of(input, assign(Assignor::range, input));
    for (std::size_t topic = 0; topic < owners.size(); ++topic) {
      EXPECT_TRUE(std::ranges::is_sorted(owners[topic]));
      std::vector<std::ptrdiff_t> sizes;
      for (const auto member : input.subscriber_lists[input.topics[topic].subscribers]) {
        sizes.push_back(std::ranges::count(owners[topic], member));
      }
      EXPECT_TRUE(std::ranges::is_sorted(sizes, std::greater()));
      EXPECT_LE(sizes.front(), sizes.back() + 1);
    }
  });
}

// --- groups

constexpr std::array<std::string_view, 3> kTopics{"a", "b", "c"};
constexpr std::array<std::string_view, 4> kIds{"w", "x", "y", "z"};
constexpr std::array<std::string_view, 2> kInstances{"i", "j"};

// Runs random commands of both protocols, changes of topics, time-outs, loads and failed writes on one group.
class RandomGroup {
 public:
  explicit RandomGroup(Random& random)
      : random_(random),
        harness_(ConfigMap{{"group.consumer.assignment.interval.ms", random.one_in(2) ? "0" : "1000"}}) {
    harness_.set_topic("a", 4);
  }

  void run() {
    for (int i = 0; i < 200 && !::testing::Test::HasFailure(); ++i) {
      const auto before = harness_.machine().type_of(Harness::kGroup);
      if (random_.one_in(15)) harness_.append_failure = ErrorCode::COORDINATOR_NOT_AVAILABLE;
      command();
      harness_.append_failure.reset();
      if (before && before != harness_.machine().type_of(Harness::kGroup)) ++migrations;
      check_owners();
      if (random_.one_in(20)) check_replay();
    }
    check_convergence();
    harness_.unload();
    for (const auto& response : joins_) EXPECT_EQ(response->times, 1);
    for (const auto& response : syncs_) EXPECT_EQ(response->times, 1);
  }

  int migrations = 0;

 private:
  template <class List>
  auto any_of(const List& list) {
    return *std::next(list.begin(), static_cast<std::ptrdiff_t>(random_.below(list.size())));
  }

  // Returns the id and epoch of a member, if the group has one.
  std::pair<std::string, std::int32_t> any_member() {
    if (const ConsumerGroup* group = harness_.find_group(); group != nullptr && !group->members().empty()) {
      const auto member = any_of(group->members());
      return {member.first, member.second.current.epoch};
    }
    const ClassicGroup* classic = harness_.groups().find(Harness::kGroup);
    if (classic == nullptr || classic->members().empty()) return {"unknown", 1};
    return {any_of(classic->members()).first, classic->generation_id()};
  }

  void command() {
    const auto [id, epoch] = any_member();
    const std::size_t choice = random_.below(24);
    if (choice < 3) return heartbeat(Harness::first_request(any_of(kIds)));
    if (choice < 9) return confirm(id);
    if (choice < 11) return heartbeat(Harness::request(id, epoch - static_cast<std::int32_t>(random_.below(2))));
    if (choice < 13) return heartbeat(Harness::request(id, random_.one_in(3) ? kStaticLeaveEpoch : kLeaveEpoch));
    if (choice < 16) return join(random_.one_in(2) ? id : "");
    if (choice < 18) return sync(id, epoch);
    if (choice == 18) harness_.heartbeat_any(id, epoch);
    if (choice == 19) harness_.leave_any({{id}, {"", any_of(kInstances)}});
    if (choice == 20) harness_.commit(harness_.commit_of(id, epoch, "a0"));
    if (choice == 21) change_topic();
    if (choice > 21) harness_.advance(random_.one_in(6) ? 30s : 3s);
  }

  void heartbeat(HeartbeatRequest request) {
    constexpr std::array<std::string_view, 3> kRegexes{"", "[ab]", "c"};
    if (random_.one_in(3)) request.instance_id = any_of(kInstances);
    if (random_.one_in(3)) request.subscribed_topic_names = {any_of(kTopics), any_of(kTopics)};
    if (random_.one_in(3)) request.subscribed_topic_regex = any_of(kRegexes);
    if (random_.one_in(6)) request.server_assignor = random_.one_in(2) ? "range" : "uniform";
    harness_.send(request);
  }

  // Sends the heartbeat of a member that has applied its assignment.
  void confirm(const std::string& id) {
    if (harness_.find_group() == nullptr || harness_.consumer_group().find(id) == nullptr) return;
    const CurrentAssignment& current = harness_.member_of(id).current;
    HeartbeatRequest request = current.epoch > 0 ? Harness::request(id, current.epoch) : Harness::first_request(id);
    if (current.epoch > 0) request.topic_partitions = by_topic<ReportedTopic>(partitions_of(current.assigned));
    EXPECT_FALSE(harness_.send(request).refusal);
  }

  void join(const std::string& id) {
    JoinCommand command = harness_.classic(id, random_.one_in(2) ? "a0 a3" : "");
    command.requires_known_member_id = random_.one_in(8);
    if (random_.one_in(3)) command.group_instance_id = any_of(kInstances);
    joins_.push_back(harness_.join_any(command));
  }

  void sync(const std::string& id, std::int32_t generation) {
    SyncCommand command{.group_id = Harness::kGroup, .member_id = id, .generation_id = generation};
    command.assignments.emplace(id, harness_.assignment("a0 a1 a2 a3"));
    syncs_.push_back(harness_.sync_any(command));
  }

  void change_topic() {
    const std::string_view name = random_.one_in(2) ? "b" : "c";
    const bool exists = harness_.image().topics.find(StoredTopicView(name)) != nullptr;
    if (exists && random_.one_in(2)) return harness_.delete_topic(name);
    harness_.set_topic(name, 1 + static_cast<std::int32_t>(random_.below(6)));
  }

  void check_owners() {
    EXPECT_LE(harness_.machine().list().size(), 1);
    if (harness_.find_group() == nullptr) return;
    std::set<PartitionKey> owned;
    for (const auto& [id, member] : harness_.consumer_group().members()) {
      for (const auto& [partition, epoch] : member.current.assigned) EXPECT_TRUE(owned.insert(partition).second);
      for (const auto& [partition, epoch] : member.current.revoking) EXPECT_TRUE(owned.insert(partition).second);
    }
  }

  // Keeps only the last record of each key in a prefix of the log, as the cleaner does.
  void compact() {
    const std::size_t end = random_.below(harness_.log.size() + 1);
    const bool keeps_tombstones = random_.one_in(2);
    std::map<OwnedBytes, std::size_t> last;
    for (std::size_t i = 0; i < end; ++i) last[harness_.log[i].record.key] = i;
    std::vector<Harness::Entry> kept;
    for (std::size_t i = 0; i < harness_.log.size(); ++i) {
      const CoordinatorRecord& record = harness_.log[i].record;
      if (i >= end || (last[record.key] == i && (record.value || keeps_tombstones))) kept.push_back(harness_.log[i]);
    }
    harness_.log = std::move(kept);
  }

  void check_replay() {
    const auto state = [this] {
      const ConsumerGroup* group = harness_.find_group();
      return std::pair(harness_.machine().type_of(Harness::kGroup),
                       group != nullptr ? std::optional(*group) : std::nullopt);
    };
    const auto live = state();
    harness_.unload();
    if (random_.one_in(2)) compact();
    harness_.start();
    EXPECT_TRUE(state() == live);
  }

  // All members use the consumer protocol from now on.  Then each subscribed partition gets an owner.
  void check_convergence() {
    if (harness_.find_group() == nullptr || harness_.consumer_group().members().empty()) return;
    const ConsumerGroup::Members members = harness_.consumer_group().members();
    for (const auto& [id, member] : members) {
      harness_.consumers().timers().cancel({ConsumerGroups::kSyncTimer, Harness::kGroup, id});
      harness_.consumers().timers().cancel({ConsumerGroups::kRebalanceTimer, Harness::kGroup, id});
    }
    for (int round = 0; round < 20; ++round) {
      for (const auto& [id, member] : members) confirm(id);
      harness_.advance(1s);
    }
    const ConsumerGroup& group = harness_.consumer_group();
    ASSERT_EQ(group.state(), "Stable");
    std::vector<std::string_view> names;
    for (const auto& [name, count] : group.topics()) {
      names.emplace_back(name);
      const TopicImage* topic = harness_.image().topics.find(StoredTopicView(name));
      if (topic == nullptr) continue;
      for (const auto& [index, partition] : topic->partitions) EXPECT_TRUE(group.is_owned({topic->id, index}));
    }
    EXPECT_EQ(group.group_epoch.topics_hash, hash_of_topics(harness_.image(), names));
  }

  Random& random_;
  Harness harness_;
  std::vector<ToldPtr<JoinResult>> joins_;
  std::vector<ToldPtr<SyncResult>> syncs_;
};

TEST(ConsumerGroups, KeepOwnersDisjointConvergeAndEqualTheirReplayedState) {
  int migrations = 0;
  for_each_seed(100, [&](Random& random) {
    RandomGroup group(random);
    group.run();
    migrations += group.migrations;
  });
  EXPECT_TRUE(migrations > 0 || std::getenv("MUIR_SEED") != nullptr);
}

}  // namespace
}  // namespace muir::server::consumer
