// Randomized tests of the assignor and of whole groups.  MUIR_SEEDS sets the number of seeds, and MUIR_SEED repeats
// one.
#include <algorithm>
#include <cstdlib>
#include <random>

#include <gtest/gtest.h>

#include "server/coordinator/streams_group/sticky_assignor.h"
#include "server/coordinator/streams_group/streams_testing.h"

namespace muir::server::streams {
namespace {

using wire::ErrorCode;

class Random {
 public:
  explicit Random(std::uint64_t seed) : engine_(seed) {}
  std::size_t below(std::size_t limit) { return engine_() % limit; }

 private:
  std::mt19937_64 engine_;
};

void for_each_seed(void (*run)(Random)) {
  const char* const one = std::getenv("MUIR_SEED");
  const char* const many = std::getenv("MUIR_SEEDS");
  const std::uint64_t first = one != nullptr ? std::strtoull(one, nullptr, 10) : std::random_device{}();
  const std::uint64_t count = many != nullptr ? std::strtoull(many, nullptr, 10) : 30;
  for (std::uint64_t seed = first; seed < first + (one != nullptr ? 1 : count) && !::testing::Test::HasFailure();
       ++seed) {
    SCOPED_TRACE("reproduce with MUIR_SEED=" + std::to_string(seed));
    run(Random(seed));
  }
}

Tasks active_of(Tasks tasks) {
  std::erase_if(tasks, [](const auto& task) { return task.first.role != Role::active; });
  return tasks;
}

// Returns the processes that have each task.  Expects that no task is active twice, and that no process has one twice.
std::map<TaskId, std::set<std::string>> expect_exclusive(const std::vector<TestMember>& members) {
  std::set<TaskId> active;
  std::map<TaskId, std::set<std::string>> processes;
  for (const TestMember& member : members) {
    for (const auto& [task, epoch] : member.tasks) {
      EXPECT_TRUE(task.role != Role::active || active.insert(task.id).second) << text_of({{task, 0}});
      EXPECT_TRUE(processes[task.id].insert(member.process_id).second) << text_of({{task, 0}});
    }
  }
  return processes;
}

void expect_complete(const std::vector<TestMember>& members, const ConfiguredSubtopologies& subtopologies,
                     std::size_t standbys) {
  std::set<std::string> processes;
  std::multiset<std::size_t> active_counts;
  std::size_t active = 0;
  for (const TestMember& member : members) {
    processes.insert(member.process_id);
    active += *active_counts.insert(active_of(member.tasks).size());
  }
  EXPECT_LE(*active_counts.rbegin() - *active_counts.begin(), 1U);
  auto holders = expect_exclusive(members);
  for (const auto& [id, subtopology] : subtopologies) {
    const std::size_t copies = subtopology.is_stateful ? std::min(1 + standbys, processes.size()) : 1;
    for (std::int32_t partition = 0; partition < subtopology.task_count; ++partition) {
      EXPECT_EQ((holders[{std::string(id), partition}].size()), copies);
    }
  }
  EXPECT_EQ(active, holders.size());
}

// Gives the members their target assignment.  Returns how many active tasks have left a member.
std::size_t reassign(std::vector<TestMember>& members, const ConfiguredSubtopologies& subtopologies,
                     std::size_t standbys) {
  std::vector<Candidate> candidates;
  candidates.reserve(members.size());
  for (const TestMember& member : members) candidates.push_back({member.id, member.process_id, &member.tasks});
  const std::vector<Tasks> targets = assign_sticky(subtopologies, candidates, standbys);
  std::size_t moved = 0;
  for (std::size_t at = 0; at < members.size(); ++at) {
    for (const auto& [task, epoch] : active_of(members[at].tasks)) moved += 1 - targets[at].count(task);
    members[at].tasks = targets[at];
  }
  expect_complete(members, subtopologies, standbys);
  return moved;
}

TEST(StickyAssignor, IsCompleteBalancedAndMovesOnlyWhatItMust) {
  for_each_seed([](Random random) {
    ConfiguredSubtopologies subtopologies;
    for (const char* id : {"0", "1", "2"}) {
      subtopologies[id] = {static_cast<std::int32_t>(1 + random.below(12)), random.below(2) == 0, {}};
    }
    const std::size_t standbys = random.below(3);
    std::vector<TestMember> members{TestMember("first")};
    reassign(members, subtopologies, standbys);
    for (int step = 0; step < 20; ++step) {
      if (members.size() > 1 && random.below(3) == 0) {
        members.erase(members.begin() + static_cast<std::ptrdiff_t>(random.below(members.size())));
        EXPECT_EQ(reassign(members, subtopologies, standbys), 0U);
      } else {
        members.emplace_back(std::to_string(step), std::to_string(random.below(4)));
        const std::size_t moved = reassign(members, subtopologies, standbys);
        EXPECT_EQ(moved, active_of(members.back().tasks).size());
      }
      EXPECT_EQ(reassign(members, subtopologies, standbys), 0U);
    }
  });
}

TEST(StickyAssignor, PrefersAStandbyAndThenTheNewestStateOnDisk) {
  const Tasks none;
  const Tasks standby{{{Role::standby, {"0", 0}}, 0}};
  const TaskOffsets old_state{{{"0", 0}, 900}, {{"0", 1}, 5}};
  const TaskOffsets new_state{{{"0", 1}, 50}};
  const auto targets = assign_sticky(
      {{"0", {2, true, {}}}}, {{"a", "a", &none, &old_state}, {"b", "b", &none, &new_state}, {"c", "c", &standby}}, 0);
  EXPECT_EQ(text_of(targets[0]) + "|" + text_of(targets[1]) + "|" + text_of(targets[2]), "|A0_1|A0_0");
}

// Members that join, leave, crash and lose responses, while the topics change and the coordinator restarts.
class RandomGroup {
 public:
  explicit RandomGroup(Random random) : random_(random), broker_(config()) { grow_topics(); }

  void run() {
    for (int step = 0; step < 150 && !::testing::Test::HasFailure(); ++step) {
      broker_.refuses_appends = random_.below(15) == 0;
      act();
      drop_tasks_of_removed_members();
      expect_exclusive(members_);
      if (step % 25 == 24) expect_same_as_replayed();
    }
    broker_.refuses_appends = false;
    expect_convergence();
    expect_same_as_replayed();
  }

 private:
  static std::shared_ptr<const BrokerConfig> config() {
    static const auto kConfig = test_config(
        {{"group.streams.initial.rebalance.delay.ms", "2000"}, {"group.streams.assignment.interval.ms", "500"}});
    return kConfig;
  }

  void act() {
    const std::size_t choice = random_.below(40);
    if (members_.empty() || (choice < 3 && members_.size() < 6)) return add_member();
    const auto member = members_.begin() + static_cast<std::ptrdiff_t>(random_.below(members_.size()));
    if (choice == 3) return grow_topics();
    if (choice == 4) return broker_.restart();
    if (choice == 5) return set_standbys(random_.below(3));
    if (choice == 6) return delete_group();
    if (choice < 9) return stop(member);
    if (choice < 14) return broker_.advance(Milliseconds(random_.below(choice == 9 ? 30'000 : 2'000)));
    beat(*member, choice == 14);
  }

  void add_member() {
    TestMember& member = members_.emplace_back("m" + std::to_string(++joins_), "p" + std::to_string(random_.below(3)));
    // A static member returns in the same process: it gets its tasks back whatever else runs there.
    if (random_.below(3) == 0) member.instance_id = "instance-of-" + member.process_id;
    beat(member, false);
  }

  // The member crashes, leaves, or leaves for a while.
  void stop(std::vector<TestMember>::iterator member) {
    if (random_.below(4) != 0) member->leave(broker_, member->instance_id ? kStaticLeaveEpoch : kLeaveEpoch);
    members_.erase(member);
  }

  void beat(TestMember& member, bool loses_response) {
    const Replied reply = broker_.heartbeat(member.request());
    const ErrorCode error = reply->response.error_code;
    // A member joins again if it is fenced, or if it has lost a response that did not change its epoch.
    if (!loses_response && error == ErrorCode::NONE) return member.accept(reply->response);
    if (error == ErrorCode::COORDINATOR_NOT_AVAILABLE) return;
    EXPECT_NE(error, ErrorCode::INVALID_REQUEST) << reply->response.error_message.value_or("");
    if (error == ErrorCode::NONE && reply->response.member_epoch != member.epoch) return;
    member.epoch = kJoinEpoch;
    member.tasks.clear();
  }

  void grow_topics() {
    partitions_ += 1 + static_cast<std::int32_t>(random_.below(2));
    broker_.topics.set("input", partitions_);
    if (random_.below(3) != 0) broker_.topics.set("changelog", partitions_);
  }

  void set_standbys(std::size_t count) {
    standbys_ = count;
    broker_.topics.configure_group("streams.num.standby.replicas", std::to_string(count));
  }

  void delete_group() {
    Effects effects;
    broker_.machine().delete_group(kGroup, effects);
    broker_.append(effects);
  }

  // The commits of such a member are refused, so its tasks do not count.
  void drop_tasks_of_removed_members() {
    for (TestMember& member : members_) {
      if (!broker_.groups().has(kGroup) || broker_.group().members.find(member.id) == nullptr) member.tasks.clear();
    }
  }

  // Compacts a random first part of the log.
  std::vector<CoordinatorRecord> compacted_log() {
    const std::size_t clean = random_.below(broker_.log.size() + 1);
    std::map<OwnedBytes, std::size_t> last;
    for (std::size_t at = 0; at < clean; ++at) last[broker_.log[at].key] = at;
    std::vector<CoordinatorRecord> records;
    for (std::size_t at = 0; at < broker_.log.size(); ++at) {
      if (at >= clean || last[broker_.log[at].key] == at) records.push_back(broker_.log[at]);
    }
    return records;
  }

  void expect_same_as_replayed() {
    for (const auto& records : {broker_.log, compacted_log()}) {
      const auto machine = broker_.load(records);
      const ById<Group>& groups = machine->kind<StreamsGroups>().all();
      ASSERT_EQ(groups.size(), broker_.groups().all().size());
      if (groups.empty()) continue;
      const Group& replayed = groups.begin()->second;
      const Group& live = broker_.group();
      EXPECT_TRUE(replayed.metadata == live.metadata && replayed.members == live.members);
      EXPECT_TRUE(replayed.targets == live.targets && replayed.topology->is_same_as(*live.topology));
      EXPECT_EQ(replayed.target_epoch, live.target_epoch);
      EXPECT_EQ(replayed.target_timestamp_ms, live.target_timestamp_ms);
    }
  }

  // Crashed members expire.  Of two members with one instance id, only one can stay.
  void expect_convergence() {
    broker_.topics.set("changelog", partitions_);
    members_.emplace_back("last");
    for (int round = 0; round < 40; ++round) {
      for (TestMember& member : members_) beat(member, false);
      broker_.advance(std::chrono::seconds(3));
    }
    std::erase_if(members_, [](const TestMember& member) { return member.instance_id && member.epoch == kJoinEpoch; });
    EXPECT_EQ(broker_.group().state(), "Stable");
    expect_complete(members_, {{"0", {partitions_, true, {}}}}, standbys_);
  }

  Random random_;
  TestCoordinator broker_;
  std::vector<TestMember> members_;
  std::int32_t partitions_ = 0;
  std::size_t standbys_ = 0;
  int joins_ = 0;
};

TEST(StreamsGroups, MatchTheirLogAndNeverShareATaskUnderRandomCommands) {
  for_each_seed([](Random random) { RandomGroup(random).run(); });
}

}  // namespace
}  // namespace muir::server::streams
