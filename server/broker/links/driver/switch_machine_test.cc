#include "server/broker/links/driver/switch_machine.h"

#include <gtest/gtest.h>

#include "server/broker/links/driver/link_commands.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;

const Uuid kOrdersId = *Uuid::parse("b3JkZXJzLW9yZGVycy1vcg");

// One copy that has all 10 records of its source, and one proxy that confirms each phase.  A transcript has the tasks,
// and the recorded phase in brackets.
class SwitchMachineTest : public ::testing::Test {
 protected:
  SwitchMachineTest() {
    facts.link = {
        .name = "move", .phase = LinkPhase::copying, .settings = {{"topics", ""}}, .proxies = {{"proxy", "1"}}};
    facts.names[kOrdersId] = {"orders", {"orders"}};
    facts.survey.partitions.push_back({.topic_id = kOrdersId, .source_end = 0, .source_epoch = 0, .is_settled = true});
    set_end(10);
  }

  SurveyedPartition& copy() { return facts.survey.partitions.front(); }
  void set_end(std::int64_t end) { copy().end = copy().high_watermark = facts.ends[{kOrdersId, 0}].offset = end; }

  void record(const LinkChange& change) {
    LinkRecord& link = facts.link;
    ++link.version;
    for (const auto& [key, value] : change.notes) {
      link.notes.erase(key);
      if (value) link.notes[key] = *value;
    }
    if (!change.phase) return;
    link.phase = *change.phase;
    proxy.applied = link.phase_version = link.version;
    if (link.phase != unconfirmed) roster.add(link, proxy, facts.now);
  }

  std::string run(const std::string& verb, const SwitchOptions& options = {}) {
    if (!verb.empty()) record(**decide_link_command(facts.link, {"move", verb, to_link_json(options)}, 0));
    std::string transcript;
    while (SwitchMachine::runs_in(facts.link.phase)) {
      SwitchMachine machine(facts);
      while (const auto action = machine.next()) {
        facts.now += action->pause;
        const LinkResult<> outcome = on_task(action->task);
        std::string word = boost::describe::enum_to_string(action->task, "");
        if (outcome && action->task == SwitchTask::record) record(action->change);
        if (outcome && action->change.phase)
          word = std::string("[") + boost::describe::enum_to_string(facts.link.phase, "") + "]";
        if (action->task != SwitchTask::nothing) transcript += word + (outcome ? " " : "! ");
        machine.finish(outcome);
      }
    }
    return transcript;
  }

  // Calls `event` before the `count`th such task.
  void at(SwitchTask wanted, int count, std::function<LinkResult<>()> event) {
    on_task = [wanted, count, event = std::move(event)](SwitchTask task) mutable {
      return task == wanted && --count == 0 ? event() : LinkResult<>();
    };
  }

  bool is_cancelled_by(std::string_view words) const {
    return facts.link.phase == LinkPhase::copying &&
           switch_note_of(facts.link).cancellation.find(words) != std::string::npos;
  }

  // Five records without a producer id arrive during the watch.
  void write_during_watch(const ForwardedWrites& forwarded) {
    proxy.producer_ids = {-1};
    proxy.writes = {forwarded};
    set_end(10);
    at(SwitchTask::prove_clients, 1, [this] {
      set_end(15);
      copy().data = {{8, 15}};
      return LinkResult<>();
    });
  }

  ProxyRoster roster;
  SwitchFacts facts{roster};
  ProxyPoll proxy{.id = "proxy",
                  .incarnation = "1",
                  .addresses = {"10.0.0.1"},
                  .knows_clients = true,
                  .uses = std::vector<ClientUse>()};
  LinkPhase unconfirmed = LinkPhase::none;
  std::function<LinkResult<>(SwitchTask)> on_task = [](SwitchTask) { return LinkResult<>(); };
};

const std::string kWatch = "connect mirror read_ends survey read_producer_id rehearse_import prove_clients ";
const std::string kHold = kWatch + "list_members mirror read_ends survey [holding] ";
const std::string kDrain =
    "mirror read_ends survey read_state list_members prove_clients read_ends check_conflicts record survey ";
const std::string kImport =
    "seal [promoting] seal raise [promoting] seal import_groups [promoting] seal import_transactions [promoting] seal "
    "release [promoting] seal ";
const std::string kTurn = "write_markers [promoting] seal await_brokers [promoted] ";

TEST_F(SwitchMachineTest, ASwitchWatchesHoldsDrainsAndPromotes) {
  EXPECT_EQ(run("switch"), kHold + "read_state " + kDrain + "[promoting] " + kImport + kTurn);
  EXPECT_EQ(facts.now - Instant(), 5s);
  EXPECT_EQ(switch_note_of(facts.link).drained_offsets, 10U);
  EXPECT_TRUE(switch_note_of(facts.link).closes_source);
}

TEST_F(SwitchMachineTest, AFailoverNeedsNoSourceAndOutlastsAFinalError) {
  at(SwitchTask::seal, 1, [] { return LinkError{"offline", true}; });
  EXPECT_EQ(run("failover"), "seal! " + kImport + kTurn);
  EXPECT_FALSE(switch_note_of(facts.link).closes_source);
}

TEST_F(SwitchMachineTest, ADrillEndsWithoutTheSourceAndAllowsNoOtherCommand) {
  EXPECT_EQ(run("drill"), kImport + kTurn);
  for (const char* const verb : {"failover", "switch", "alter", "pause"})
    EXPECT_FALSE(decide_link_command(facts.link, {"move", verb, {}}, 0));
  at(SwitchTask::truncate, 1, [] { return LinkError{"not yet"}; });
  EXPECT_EQ(run("end-drill"), "take_back wipe truncate! truncate [copying] ");
  EXPECT_FALSE(is_in_drill(facts.link));
}

TEST_F(SwitchMachineTest, ANewDriverCancelsAHoldAndContinuesAReversal) {
  facts.link.phase = LinkPhase::holding;
  EXPECT_EQ(run(""), "[copying] ");
  facts.link.phase = LinkPhase::reversing;
  EXPECT_EQ(run(""), "connect mirror wipe [copying] ");
}

TEST_F(SwitchMachineTest, AFindingCancelsBeforeTheHoldUnlessItIsAccepted) {
  facts.findings = {{LinkSeverity::error, "denied", "orders", "No."},
                    {LinkSeverity::warning, "login", "bob", "Maybe."}};
  EXPECT_EQ(run("switch", {.accepted = {"denied:other", "login"}}), kWatch + "[copying] ");
  EXPECT_TRUE(is_cancelled_by("--accept denied:orders"));
  EXPECT_TRUE(run("switch", {.accepted = {"denied:orders"}}).ends_with(kTurn));
}

TEST_F(SwitchMachineTest, ASilentProxyEndsTheHoldAtItsLimit) {
  unconfirmed = LinkPhase::holding;
  EXPECT_EQ(run("switch"), kHold + "[copying] ");
  EXPECT_TRUE(is_cancelled_by("have not confirmed: proxy"));
  EXPECT_EQ(std::chrono::floor<std::chrono::seconds>(facts.now - Instant()), 5s + 8s);
}

TEST_F(SwitchMachineTest, ACopyThatChangesAfterTheFreezeIsThawedAndDrainedAgain) {
  at(SwitchTask::survey, 4, [this] {
    set_end(11);
    return LinkResult<>();
  });
  EXPECT_EQ(run("switch"), kHold + "read_state " + kDrain + "record " + kDrain + "[promoting] " + kImport + kTurn);
}

TEST_F(SwitchMachineTest, ACommitInDoubtIsFollowedByACancellation) {
  at(SwitchTask::record, 3, [] { return LinkError{"timed out"}; });
  EXPECT_EQ(run("switch"), kHold + "read_state " + kDrain + "record! [copying] ");
}

TEST_F(SwitchMachineTest, OneRecordThatNoProxyHasForwardedCancels) {
  write_during_watch({"orders", 0, {{13, 15}, {10, 12}}});
  run("switch");
  EXPECT_TRUE(is_cancelled_by("orders-0 has records that no proxy has forwarded"));
  write_during_watch({"orders", 0, {{12, 15}, {10, 12}}});
  EXPECT_TRUE(run("switch").ends_with(kTurn));
}

TEST_F(SwitchMachineTest, WritesWithUnknownOffsetsRaiseNoAlarm) {
  write_during_watch({"orders", 0, {}, true});
  EXPECT_TRUE(run("switch").ends_with(kTurn));
}

TEST_F(SwitchMachineTest, AMemberCountsByItsIdAndNotByItsHost) {
  facts.members = {{"billing", "client", "/10.0.0.1", "member-1"}};
  run("switch");
  EXPECT_TRUE(is_cancelled_by("--accept direct-member:billing"));
  facts.members.front().host = "/192.0.2.1";
  proxy.uses->push_back({UseKind::group, "billing", "", "member-1"});
  EXPECT_TRUE(run("switch").ends_with(kTurn));
}

}  // namespace
}  // namespace muir::server
