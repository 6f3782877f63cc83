#include "server/client/status/judging.h"

#include <algorithm>
#include <random>

#include <gtest/gtest.h>

namespace muir::server::operations {
namespace {

using Level = Judgement::Level;

TEST(PartitionJudgement, PutsWhatRejectsWritesFirstAndExcusesOnlyAKnownMove) {
  const auto judge = [](std::vector<std::int32_t> isr, std::int64_t minimum,
                        std::optional<std::vector<std::int32_t>> adding) {
    const Judgement judgement = judge_partition({1, {1, 2, 3}, std::move(isr), minimum, std::move(adding)}, {});
    return std::pair(judgement.state, judgement.level);
  };
  using Ids = std::vector<std::int32_t>;
  EXPECT_EQ(judge({1, 2, 3}, 5, Ids()), std::pair(std::string("in sync"), Level::ok));
  EXPECT_EQ(judge({1, 2}, 2, Ids()), std::pair(std::string("under-replicated"), Level::warning));
  EXPECT_EQ(judge({1, 2}, 2, std::nullopt), std::pair(std::string("not in sync"), Level::unknown));
  EXPECT_EQ(judge({1, 2}, 2, Ids{3}), std::pair(std::string("moving"), Level::info));
  EXPECT_EQ(judge({1}, 1, Ids{3}), std::pair(std::string("under-replicated"), Level::warning));
  EXPECT_EQ(judge({1}, 2, Ids{2, 3}), std::pair(std::string("below minimum"), Level::error));
}

TEST(PartitionJudgement, IsOkExactlyIfAllReplicasAreKnownToBeInSync) {
  const auto some_brokers = [](std::mt19937& random) {
    std::vector<std::int32_t> ids{1, 2, 3};
    std::erase_if(ids, [&random](std::int32_t) { return random() % 3 == 0; });
    return ids;
  };
  for (unsigned seed = 0; seed < 10'000; ++seed) {
    std::mt19937 random(seed);
    PartitionFacts facts{-1, {1, 2, 3}, some_brokers(random), random() % 4, some_brokers(random), random() % 4 == 0};
    if (!facts.isr.empty()) facts.leader = facts.isr.front();
    const std::set<std::int32_t> silent{static_cast<std::int32_t>(random() % 8)};
    const bool is_whole =
        facts.isr.size() == 3 && !facts.may_be_outdated && std::ranges::count(facts.isr, *silent.begin()) == 0;
    const Judgement judgement = judge_partition(facts, silent);
    ASSERT_EQ(judgement.level == Level::ok, is_whole) << seed;
    ASSERT_TRUE(std::ssize(facts.isr) >= *facts.isr_min || judgement.level == Level::error) << seed;
  }
}

TEST(BrokerJudgement, IsOkOnlyForABrokerThatIsKnownToHaveNoTrouble) {
  EXPECT_EQ(judge_broker({}).level, Level::ok);
  EXPECT_EQ(judge_broker({.is_fenced = true}).level, Level::error);
  EXPECT_EQ(judge_broker({.responds = false}).level, Level::unknown);
  EXPECT_EQ(judge_broker({.responds = false, .lacks_controller = true}).level, Level::error);
  EXPECT_EQ(judge_broker({.troubles = {"clock", "log-dir"}}).state, "disk failed");
  EXPECT_EQ(judge_broker({.troubles = {"clock"}}).level, Level::warning);
  EXPECT_EQ(judge_broker({.knows_troubles = false}).level, Level::unknown);
}

TEST(GroupJudgement, WarnsOnlyOfManyOldOffsetsAfterACommit) {
  const auto state = [](bool has_members, bool has_commit, std::int64_t lag, std::int64_t old_offsets) {
    return judge_reading(
               {has_members, has_commit, Figure::exact_or_unknown(lag, ""), Figure::exact_or_unknown(old_offsets, "")})
        .state;
  };
  EXPECT_EQ(state(true, true, 0, 0), "up to date");
  EXPECT_EQ(state(true, true, 5000, 0), "reading");
  EXPECT_EQ(state(true, true, 100, 100), "waiting");
  EXPECT_EQ(state(true, true, 101, 101), "behind");
  EXPECT_EQ(state(true, false, 101, 101), "no commit");
  EXPECT_EQ(state(false, true, 101, 101), "stopped");
  EXPECT_EQ(state(true, true, -1, 0), "unknown");
  EXPECT_EQ(state(true, true, 5, -1), "unknown");
}

TEST(TenantJudgement, NamesAPendingDeletionAndTheLimitOfBytes) {
  EXPECT_EQ(judge_tenant({"active"}).level, Level::ok);
  EXPECT_EQ(judge_tenant({"suspended", "2027-01-31T00:00:00Z"}).state, "to be deleted");
  EXPECT_EQ(judge_tenant({.state = "active", .problem = "it is full", .is_full = true}).state, "full");
  EXPECT_EQ(judge_tenant({.state = "active", .use = judge_use(90, 100, true)}).state, "nearly full");
  EXPECT_EQ(judge_tenant({.state = "active", .use = judge_use(100, 100, false)}).state, "active");
  EXPECT_EQ(judge_tenant({.state = "active", .may_be_outdated = true}).level, Level::unknown);
}

TEST(Figures, NeverTurnAnUnknownTermIntoAnExactSumOrZero) {
  for (unsigned seed = 0; seed < 1000; ++seed) {
    std::mt19937 random(seed);
    Figure sum;
    std::int64_t known = 0;
    bool has_unknown = false;
    for (auto terms = random() % 4; terms > 0; --terms) {
      const std::int64_t term = static_cast<std::int64_t>(random() % 4) - 1;
      sum += Figure::exact_or_unknown(term, "why");
      known += std::max<std::int64_t>(term, 0);
      has_unknown |= term < 0;
    }
    boost::json::object row;
    sum.add_to(row, "lag");
    const auto state = !has_unknown ? Figure::State::exact
                       : known > 0  ? Figure::State::at_least
                                    : Figure::State::unknown;
    ASSERT_EQ(state_of_figure(row, "lag"), state) << seed;
    ASSERT_EQ(row.at("lag"), state == Figure::State::unknown ? boost::json::value() : boost::json::value(known))
        << seed;
    ASSERT_EQ(sum.reason(), has_unknown ? "why" : "") << seed;
  }
}

}  // namespace
}  // namespace muir::server::operations
