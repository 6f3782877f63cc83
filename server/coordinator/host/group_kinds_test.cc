// Runs random commands on groups of every type in one real partition, while its log commits, stalls or refuses records.
// MUIR_SEEDS sets the number of seeds, and MUIR_SEED repeats one.
#include "server/coordinator/host/group_kinds.h"

#include <array>
#include <cstdlib>
#include <random>

#include <gtest/gtest.h>

#include "server/coordinator/consumer_group/consumer_testing.h"
#include "server/coordinator/host/state_machine_partition.h"
#include "server/coordinator/share_group/share_groups.h"
#include "server/coordinator/streams_group/streams_testing.h"
#include "server/replica/partitions/partitions_testing.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;
using consumer::ConsumerGroups;
using Hosted = std::shared_ptr<StateMachinePartition>;

constexpr std::array<std::string_view, 3> kGroups{"one", "two", "three"};
const std::vector<NodeId> kBothNodes{NodeId{1}, NodeId{2}};

Task<bool> has_ended(Task<void> task) {
  co_await task;
  co_return true;
}

GroupMachine& machine_of(const Hosted& hosted) { return static_cast<GroupMachine&>(hosted->machine()); }

// The phase of a classic rebalance is in no record.  Only an empty generation is stored without a client's help.
std::vector<std::string> listing_of(const GroupMachine& machine, bool is_settled) {
  std::vector<std::string> lines;
  for (const GroupListing& group : machine.list()) {
    const bool has_state = group.type != GroupType::classic;
    lines.push_back(group.group_id + " " + std::string(name_of(group.type)) + " ");
    if (has_state || is_settled) lines.back() += group.state;
  }
  return lines;
}

class RandomCoordinator : testing::TestBroker {
 public:
  explicit RandomCoordinator(std::uint64_t seed) : random_(seed) {
    topics_.set("clicks", 2);
    set_isr(kBothNodes);
    live_ = load();
  }

  void run_commands() {
    for (int step = 0; step < 150 && !::testing::Test::HasFailure(); ++step) {
      const bool refuses = below(3) == 0;
      set_isr(refuses ? std::vector{NodeId{1}} : kBothNodes);
      if (below(25) == 0) pass(below(2) == 0 ? 6s : 46s);
      start(home(partition_), live_->execute([this](Moment now, Effects& effects) { decide(now, effects); }));
      if (refuses && below(2) == 0) delete_other_group();
      if (below(4) != 0) replicate();
      expect_same_as_replayed(false);
    }
    set_isr(kBothNodes);
    for (int round = 0; round < 8; ++round) {
      pass(61s);  // All members expire.
      replicate();
    }
    expect_same_as_replayed(true);
    run(home(partition_), has_ended(live_->unload()));
    EXPECT_EQ(unanswered_, 0);
  }

 private:
  std::size_t below(std::size_t count) { return random_() % count; }

  void set_isr(const std::vector<NodeId>& isr) {
    EXPECT_TRUE(run(home(partition_),
                    partition_->roles().become_leader({NodeId{1}, Epoch{0}, ++epoch_, kBothNodes, isr, {}, {}})));
  }

  void replicate() {
    if (partition_->state().is_under_min_isr()) return;
    const FetchReader follower{FetchIsolation::log_end, true, NodeId{2}, 102};
    for (int round = 0; round < 2; ++round)
      EXPECT_TRUE(read(partition_, partition_->log().log_end_offset().value, follower));
  }

  Hosted load() {
    const auto make_machine = [this] { return make_group_machine(settings_, cluster_); };
    auto hosted = std::make_shared<StateMachinePartition>(home(partition_), partition_, make_machine, LogWrites{});
    run(home(partition_), has_ended(hosted->load()));
    return hosted;
  }

  // Whatever a refused command has left behind must not take effect with the records of another one.
  void delete_other_group() {
    set_isr(kBothNodes);
    const auto remove = [this](Moment, Effects& effects) { machine_of(live_).delete_group("other", effects); };
    start(home(partition_), live_->execute(remove));
    create_other_group();
  }

  void create_other_group() {
    for (const std::int32_t epoch : {0, -1}) {
      const auto beat = [this, epoch](Moment now, Effects& effects) { heartbeat("other", epoch, now, effects); };
      start(home(partition_), live_->execute(beat));
    }
  }

  void heartbeat(std::string_view group, std::int32_t epoch, Moment now, Effects& effects) {
    auto request = consumer::ConsumerTestHarness::first_request("new", {"clicks"});
    request.group_id = group;
    request.member_epoch = epoch;
    consumer::heartbeat(machine_of(live_).kind<ConsumerGroups>(), request, {"app", "/host"}, now, effects);
  }

  void decide(Moment now, Effects& effects) {
    GroupMachine& machine = machine_of(live_);
    const std::string_view group = kGroups.at(below(kGroups.size()));
    const std::int32_t epoch = below(2) == 0 ? 0 : -1;  // A member joins or leaves.
    const std::size_t choice = below(16);
    if (choice < 7) {
      heartbeat(group, epoch, now, effects);
    } else if (choice < 9) {
      join_classic(group, now, effects);
    } else if (choice < 10) {
      sync_or_leave_classic(group, now, effects);
    } else if (choice < 11) {
      const ShareHeartbeatCommand command{group, "share", epoch, std::nullopt, std::nullopt, "app", "/host"};
      machine.kind<ShareGroups>().heartbeat(command, now, effects);
    } else if (choice < 12) {
      streams::TestMember member("streams");
      member.epoch = epoch;
      streams::Request request = member.request();
      request.group_id = group;
      machine.kind<streams::StreamsGroups>().heartbeat({request, 1, "app", "/host"}, now, effects);
    } else if (choice < 13) {
      machine.commit_offsets({.group_id = std::string(group), .topics = {{"clicks", {}, {{0, epoch_}}}}}, now, effects);
    } else {
      machine.delete_group(group, effects);
    }
  }

  void join_classic(std::string_view group, Moment now, Effects& effects) {
    JoinCommand command = below(2) == 0 ? GroupTestHarness::member() : GroupTestHarness::instance("static");
    command.group_id = group;
    command.requires_known_member_id = false;
    ++unanswered_;
    consumer::join_group(machine_of(live_), command, [this](const JoinResult&) { --unanswered_; }, now, effects);
  }

  void sync_or_leave_classic(std::string_view id, Moment now, Effects& effects) {
    ClassicGroups& groups = machine_of(live_).groups();
    const ClassicGroup* const group = groups.find(id);
    if (group == nullptr || !group->leader()) return;
    const std::string leader = *group->leader();
    if (group->is(ClassicState::completing_rebalance)) {
      ++unanswered_;
      groups.sync(
          {.group_id = std::string(id), .member_id = leader, .generation_id = group->generation_id()},
          [this](const SyncResult&) { --unanswered_; }, effects);
    } else {
      groups.leave(id, {{leader}}, now, effects);
    }
  }

  void expect_same_as_replayed(bool is_settled) {
    const Hosted second = load();
    const GroupMachine& live = machine_of(live_);
    const GroupMachine& replayed = machine_of(second);
    EXPECT_EQ(listing_of(live, is_settled), listing_of(replayed, is_settled));
    EXPECT_TRUE(live.offsets() == replayed.offsets());
    for (const std::string_view id : kGroups) {
      const auto* const consumers = live.kind<ConsumerGroups>().find(id);
      const auto* const stored = replayed.kind<ConsumerGroups>().find(id);
      EXPECT_TRUE(consumers == nullptr || (stored != nullptr && *consumers == *stored)) << id;
    }
    run(home(partition_), has_ended(second->unload()));
  }

  std::mt19937_64 random_;
  streams::TestTopics topics_;
  const GroupSettings settings_{.initial_rebalance_delay = 0ms};
  const GroupCluster cluster_{[this] { return topics_.image(); }, streams::test_config()};
  const std::shared_ptr<Partition> partition_ = open(0, {}, 2);
  Hosted live_;
  std::int32_t epoch_ = 0;  // Of the partition.
  int unanswered_ = 0;
};

TEST(GroupKinds, LiveStateEqualsReplayedStateAfterRefusedAndStalledWrites) {
  const char* const one = std::getenv("MUIR_SEED");
  const char* const many = std::getenv("MUIR_SEEDS");
  const std::uint64_t first = one != nullptr ? std::stoull(one) : 0;
  std::uint64_t count = one != nullptr ? 1 : 8;
  if (many != nullptr) count = std::stoull(many);
  for (std::uint64_t seed = first; seed < first + count && !HasFailure(); ++seed) {
    SCOPED_TRACE("MUIR_SEED=" + std::to_string(seed));
    RandomCoordinator(seed).run_commands();
  }
}

}  // namespace
}  // namespace muir::server
