#include "server/kraft/quorum/voter_changes.h"

#include <list>
#include <optional>
#include <utility>

#include <gtest/gtest.h>

#include "server/errors/quorum_errc.h"
#include "server/kraft/quorum/quorum_cluster_testing.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;
using wire::ErrorCode;
using Outcome = std::optional<VoterChange>;

constexpr std::size_t kVoters = 5;

VoterRules rules() { return {"CONTROLLER", 2s}; }

Task<void> keep_outcome(Task<VoterChange> change, Outcome* outcome) { *outcome = co_await std::move(change); }

Task<ProbedVoter> respond_at_once(ProbedVoter response) { co_return response; }

Task<ProbedVoter> respond_later(Completion<ProbedVoter>* response) { co_return co_await *response; }

// Five voters, of which one leads.  A new voter responds to the probe with `probed_`.
class VoterChanges : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.run_until([&] { return cluster_.leader().has_value(); }, 10s));
    leader_ = *cluster_.leader();
    cluster_.run(1s);
    leading().hooks().probe_voter = [this](const storage::Endpoint&) { return respond_at_once(probed_); };
  }

  MetadataQuorum& leading() { return cluster_.quorum(leader_); }
  std::size_t follower(std::size_t number) const { return (leader_ + number) % kVoters; }
  storage::Voter voter(std::size_t number) const { return QuorumCluster::voter_of(follower(number)); }
  bool is_voter(std::size_t number) { return leading().voters().is_voter(voter(number).key); }

  Outcome& begin(Task<VoterChange> change) {
    tasks_.spawn("change", keep_outcome(std::move(change), &outcomes_.emplace_back()));
    return outcomes_.back();
  }
  ErrorCode end(const Outcome& outcome) {
    EXPECT_TRUE(cluster_.run_until([&] { return outcome.has_value(); }, 20s));
    return outcome ? outcome->error : ErrorCode::UNKNOWN_SERVER_ERROR;
  }
  Outcome& remove(std::size_t number) { return begin(remove_voter(leading(), rules(), voter(number).key)); }
  Outcome& add(storage::Voter added, bool ack_when_committed = true) {
    return begin(add_voter(leading(), rules(), std::move(added), leading().clock().now() + 5s, ack_when_committed));
  }
  ErrorCode update(storage::Voter updated) {
    return update_voter(leading(), rules(), std::move(updated), leading().epoch()).error;
  }
  storage::Voter moved(std::size_t number) const {
    storage::Voter changed = voter(number);
    changed.endpoints.front().port = 1234;
    return changed;
  }
  void cut_from_leader(std::size_t number) {
    cluster_.set_cut(leader_, follower(number), true);
    cluster_.set_cut(follower(number), leader_, true);
  }
  bool elects_follower_1_or_2() {
    return cluster_.run_until([&] { return cluster_.leader() == follower(1) || cluster_.leader() == follower(2); },
                              20s);
  }

  TaskGroup tasks_;
  std::list<Outcome> outcomes_;
  ProbedVoter probed_{"", {0, 1}};
  QuorumCluster cluster_{kVoters, 1};
  std::size_t leader_ = 0;
};

TEST_F(VoterChanges, RemoveAVoterAndAddItWithTheVersionsThatItReports) {
  EXPECT_EQ(end(remove(1)), ErrorCode::NONE);
  EXPECT_FALSE(is_voter(1));
  probed_.kraft_versions = {1, 2};
  EXPECT_EQ(end(add(voter(1))), ErrorCode::NONE);
  ASSERT_TRUE(is_voter(1));
  EXPECT_EQ(leading().voters().find(voter(1).key.id)->kraft_versions, probed_.kraft_versions);
}

TEST_F(VoterChanges, AreRejectedWhileAnotherWaitsToBeWritten) {
  ASSERT_EQ(end(remove(3)), ErrorCode::NONE);
  const Outcome& first = remove(1);
  const Outcome& second = remove(2);
  const Outcome& third = add(voter(3));
  EXPECT_EQ(update(moved(2)), ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(leading().leader().append_voters(leading().voters()).error(), QuorumErrc::voters_not_committed);

  EXPECT_EQ(end(first), ErrorCode::NONE);
  EXPECT_EQ(end(second), ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(end(third), ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(leading().voters().size(), 3U);
  EXPECT_TRUE(is_voter(2));
}

TEST_F(VoterChanges, AreRejectedWhileAnotherIsNotCommitted) {
  for (std::size_t i = 1; i < kVoters; ++i) cluster_.set_hanging(follower(i), true);
  EXPECT_EQ(end(remove(1)), ErrorCode::REQUEST_TIMED_OUT);
  ASSERT_TRUE(leading().is_leader());
  EXPECT_EQ(end(remove(2)), ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_TRUE(is_voter(2));
}

TEST_F(VoterChanges, AreRejectedWhileANewVoterIsContacted) {
  ASSERT_EQ(end(remove(1)), ErrorCode::NONE);
  Completion<ProbedVoter> response;
  leading().hooks().probe_voter = [&response](const storage::Endpoint&) { return respond_later(&response); };
  const Outcome& adding = add(voter(1));
  EXPECT_EQ(end(remove(2)), ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(end(add(voter(1))), ErrorCode::REQUEST_TIMED_OUT);
  response.complete(probed_);
  EXPECT_EQ(end(adding), ErrorCode::NONE);
}

// The old voters are committed, so only the epoch stands in the way.
TEST_F(VoterChanges, AreRejectedUntilTheLeaderHasCommittedARecordOfItsEpoch) {
  const std::size_t first = leader_;
  leading().resign();
  const auto has_successor = [&] {
    for (leader_ = 0; leader_ < kVoters; ++leader_)
      if (leader_ != first && leading().is_leader()) return true;
    return false;
  };
  ASSERT_TRUE(cluster_.run_until(has_successor, 10s));
  ASSERT_TRUE(leading().leader().has_committed_voters());

  EXPECT_EQ(update(moved(1)), ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(end(remove(1)), ErrorCode::REQUEST_TIMED_OUT);
  cluster_.run(1s);
  EXPECT_EQ(end(remove(1)), ErrorCode::NONE);
}

TEST_F(VoterChanges, AddNoVoterThatCannotBeReached) {
  ASSERT_EQ(end(remove(1)), ErrorCode::NONE);
  probed_.failure = "connection refused";
  const Outcome& outcome = add(voter(1));
  ASSERT_EQ(end(outcome), ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_TRUE(outcome->message.ends_with("connection refused"));
  EXPECT_FALSE(is_voter(1));
}

TEST_F(VoterChanges, AddNoVoterWithoutTheKRaftVersion) {
  ASSERT_EQ(end(remove(1)), ErrorCode::NONE);
  probed_.kraft_versions = {0, 0};
  EXPECT_EQ(end(add(voter(1))), ErrorCode::INVALID_REQUEST);
  EXPECT_FALSE(is_voter(1));
}

TEST_F(VoterChanges, AddAVoterOnlyWhenItHasCaughtUp) {
  ASSERT_EQ(end(remove(1)), ErrorCode::NONE);
  cluster_.crash(follower(1));
  ASSERT_TRUE(cluster_.append());
  cluster_.run(3s);
  EXPECT_EQ(end(add(voter(1))), ErrorCode::REQUEST_TIMED_OUT);

  const Outcome& waiting = add(voter(1));
  EXPECT_EQ(end(remove(2)), ErrorCode::NONE) << "it does not block other changes";
  cluster_.start(follower(1));
  EXPECT_EQ(end(waiting), ErrorCode::NONE);
  EXPECT_TRUE(is_voter(1));
  EXPECT_FALSE(is_voter(2));
}

TEST_F(VoterChanges, AreConfirmedBeforeTheCommitOnRequest) {
  ASSERT_EQ(end(remove(1)), ErrorCode::NONE);
  const Outcome& outcome = add(voter(1), false);
  ASSERT_TRUE(outcome);
  EXPECT_EQ(outcome->error, ErrorCode::NONE);
  EXPECT_FALSE(leading().leader().has_committed_voters());
}

TEST_F(VoterChanges, RejectInvalidVoters) {
  storage::Voter without_directory = voter(1);
  without_directory.key.directory_id = {};
  storage::Voter other_listener = voter(1);
  other_listener.endpoints.front().listener_name = "OTHER";
  storage::Voter other_directory = voter(1);
  other_directory.key.directory_id = Uuid::from_halves(7, 7);
  storage::Voter too_old = voter(1);
  too_old.kraft_versions = {0, 0};

  EXPECT_EQ(end(add(without_directory)), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(end(add(other_listener)), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(end(add(other_directory)), ErrorCode::DUPLICATE_VOTER);
  EXPECT_EQ(end(begin(remove_voter(leading(), rules(), without_directory.key))), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(end(begin(remove_voter(leading(), rules(), other_directory.key))), ErrorCode::VOTER_NOT_FOUND);
  EXPECT_EQ(update(without_directory), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(update(other_listener), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(update(too_old), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(update(other_directory), ErrorCode::VOTER_NOT_FOUND);
}

TEST_F(VoterChanges, UpdateAVoterOnlyAtTheLeaderOfItsEpoch) {
  const Epoch epoch = leading().epoch();
  EXPECT_EQ(update_voter(leading(), rules(), moved(1), Epoch{epoch.value - 1}).error, ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(update_voter(leading(), rules(), moved(1), Epoch{epoch.value + 1}).error, ErrorCode::UNKNOWN_LEADER_EPOCH);
  EXPECT_EQ(update_voter(cluster_.quorum(follower(2)), rules(), moved(1), epoch).error,
            ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(update(moved(1)), ErrorCode::NONE);
  cluster_.run(1s);
  EXPECT_EQ(*cluster_.quorum(follower(2)).voters().find(voter(1).key.id), moved(1));
}

TEST_F(VoterChanges, MakeALeaderThatRemovesItselfResign) {
  EXPECT_EQ(end(remove(0)), ErrorCode::NONE);
  EXPECT_TRUE(cluster_.run_until([&] { return cluster_.leader() && cluster_.leader() != leader_; }, 2s));
}

TEST_F(VoterChanges, MakeItResignAlsoIfTheRequestHasTimedOut) {
  for (std::size_t i = 1; i < kVoters; ++i) cluster_.set_hanging(follower(i), true);
  EXPECT_EQ(end(begin(remove_voter(leading(), {"CONTROLLER", 100ms}, voter(0).key))), ErrorCode::REQUEST_TIMED_OUT);
  for (std::size_t i = 1; i < kVoters; ++i) cluster_.set_hanging(follower(i), false);
  EXPECT_TRUE(cluster_.run_until([&] { return cluster_.leader() && cluster_.leader() != leader_; }, 2s));
}

TEST_F(VoterChanges, AreCompletedByARestartedLeaderThatAloneKnowsOfItsRemoval) {
  for (std::size_t i = 2; i < kVoters; ++i) ASSERT_EQ(end(remove(i)), ErrorCode::NONE);
  cluster_.crash(follower(1));
  ASSERT_EQ(end(remove(0)), ErrorCode::REQUEST_TIMED_OUT);
  cluster_.crash(leader_);

  cluster_.start(leader_);
  cluster_.start(follower(1));

  EXPECT_TRUE(elects_follower_1_or_2());
  EXPECT_EQ(cluster_.quorum(follower(1)).voters().size(), 1U);
  EXPECT_EQ(cluster_.problem(), "");
}

TEST_F(VoterChanges, AreCompletedByAFollowerThatAloneKnowsOfItsRemoval) {
  ASSERT_EQ(end(remove(4)), ErrorCode::NONE);
  cut_from_leader(1);
  cut_from_leader(2);
  remove(3);
  cluster_.run(500ms);
  ASSERT_EQ(cluster_.quorum(follower(3)).voters().size(), 3U);
  ASSERT_EQ(cluster_.quorum(follower(1)).voters().size(), 4U);

  cluster_.crash(leader_);

  EXPECT_TRUE(elects_follower_1_or_2());
  EXPECT_EQ(cluster_.problem(), "");
}

TEST_F(VoterChanges, LetANewVoterVoteBeforeItKnowsOfItsAddition) {
  for (std::size_t i = 3; i < kVoters; ++i) ASSERT_EQ(end(remove(i)), ErrorCode::NONE);
  cluster_.run(1s);
  cut_from_leader(3);
  ASSERT_EQ(end(add(voter(3))), ErrorCode::NONE);
  ASSERT_EQ(cluster_.quorum(follower(3)).voters().size(), 3U);

  cluster_.crash(leader_);

  EXPECT_TRUE(elects_follower_1_or_2());
  EXPECT_EQ(cluster_.problem(), "");
}

TEST_F(VoterChanges, EndWhenTheLeaderStops) {
  for (std::size_t i = 1; i < kVoters; ++i) cluster_.set_hanging(follower(i), true);
  const Outcome& outcome = remove(1);
  cluster_.run(10ms);
  cluster_.crash(leader_);
  EXPECT_EQ(end(outcome), ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

}  // namespace
}  // namespace muir::server
