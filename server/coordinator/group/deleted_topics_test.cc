#include "server/coordinator/group/deleted_topics.h"

#include <gtest/gtest.h>

#include "server/coordinator/group/group_testing.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;
using wire::ErrorCode;

const Uuid kOldId = Uuid::from_halves(1, 1);
const Uuid kNewId = Uuid::from_halves(1, 2);
const Uuid kViewsId = Uuid::from_halves(1, 3);

// The parameter tells whether the records have topic ids.  Those with a retention time, and old ones, have none.
struct DeletedTopicsTest : ::testing::TestWithParam<bool> {
  DeletedTopicsTest() {
    harness.add_kinds = [this](GroupMachine& machine) {
      machine.deleted_topics().follow([this](std::string_view name) { return name == "clicks" ? clicks : kViewsId; });
    };
    harness.start();
    commit(0, 5);
    commit(1, 6);
    harness.commit({.group_id = GroupTestHarness::kGroup, .topics = {{"views", kViewsId, {{0, 7}}}}});
  }

  ErrorCode commit(std::int32_t partition, std::int64_t offset, std::optional<Uuid> id = std::nullopt) {
    CommitCommand command{.group_id = GroupTestHarness::kGroup};
    command.topics = {{"clicks", id.value_or(clicks), {{partition, offset}}}};
    if (!GetParam()) command.retention_ms = 86'400'000;
    return harness.commit(command).topics.at(0).at(0);
  }

  void replace_clicks(Uuid by) {
    clicks = by;
    harness.machine().deleted_topics().add("clicks", harness.now().instant);
  }

  // Returns all offsets that a client gets.  It gets the same if it names the partitions.
  std::string fetched() {
    OffsetFetchCommand command{.group_id = GroupTestHarness::kGroup};
    const std::string all = text_of(harness.machine().fetch_offsets(command));
    command.topics = {{"clicks", kZeroUuid, {0, 1}}, {"views", kZeroUuid, {0}}};
    EXPECT_EQ(text_of(harness.machine().fetch_offsets(command)), all);
    return all;
  }

  static std::string text_of(const FetchedOffsets& offsets) {
    std::string text;
    for (const auto& topic : offsets.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.committed) text += std::to_string(partition.committed->offset);
      }
    }
    return text;
  }

  bool is_stored(std::int32_t partition) {
    return harness.machine().offsets().stable().find(GroupTestHarness::kGroup, "clicks", partition) != nullptr;
  }

  Uuid clicks = kOldId;
  GroupTestHarness harness;
};

TEST_P(DeletedTopicsTest, HidesTheOffsetsAtOnceAndDeletesThemWithTheNextTick) {
  EXPECT_EQ(fetched(), "567");
  replace_clicks(kZeroUuid);
  EXPECT_EQ(fetched(), "7");
  harness.advance(0ms);
  EXPECT_FALSE(is_stored(0) || is_stored(1));
  harness.advance(1s);
  EXPECT_EQ(harness.machine().deleted_topics().next_deadline(), std::nullopt);
  EXPECT_EQ(fetched(), "7");
}

TEST_P(DeletedTopicsTest, RepeatsRefusedTombstonesAndKeepsTheCommitsOfANewTopic) {
  harness.append_failure = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  replace_clicks(kNewId);
  harness.advance(5s);
  EXPECT_EQ(fetched(), "7");
  harness.append_failure.reset();
  EXPECT_EQ(commit(1, 8), ErrorCode::NONE);
  EXPECT_EQ(fetched(), "87");
  harness.advance(5s);
  EXPECT_FALSE(is_stored(0));
  harness.start();
  EXPECT_EQ(fetched(), "87");
}

TEST_P(DeletedTopicsTest, RecognizesTheOffsetsUntilTheirTombstonesAreCommitted) {
  const CommittedOffset old = *harness.machine().offsets().stable().find(GroupTestHarness::kGroup, "clicks", 0);
  harness.holds_commits = true;
  replace_clicks(kNewId);
  harness.advance(5s);
  harness.release(ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_TRUE(harness.machine().deleted_topics().test_of("clicks")(old));
  harness.holds_commits = false;
  harness.advance(1s);
  EXPECT_EQ(harness.machine().deleted_topics().next_deadline(), std::nullopt);
}

TEST_P(DeletedTopicsTest, DeletesTheCommitsOfEachTopicThatHadTheName) {
  replace_clicks(kNewId);
  commit(1, 8);
  replace_clicks(Uuid::from_halves(1, 9));
  EXPECT_EQ(fetched(), "7");
}

TEST_P(DeletedTopicsTest, RefusesACommitThatWasAdmittedBeforeTheDeletion) {
  replace_clicks(kNewId);
  harness.advance(5s);
  EXPECT_EQ(commit(0, 9, kOldId), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_EQ(fetched(), "7");
}

TEST_P(DeletedTopicsTest, TheNextCoordinatorFindsADeletionThatNoneHasSeen) {
  clicks = kZeroUuid;
  harness.start();
  clicks = kNewId;
  EXPECT_EQ(fetched(), "7");
  harness.advance(0ms);
  EXPECT_FALSE(is_stored(0) || is_stored(1));
}

TEST_P(DeletedTopicsTest, TheNextCoordinatorTellsANewTopicFromTheOldOneByItsId) {
  clicks = kNewId;
  commit(1, 8);
  harness.start();
  harness.advance(0ms);
  EXPECT_EQ(fetched(), GetParam() ? "87" : "587");
  EXPECT_EQ(is_stored(0), !GetParam());
}

TEST_P(DeletedTopicsTest, DeletesOffsetsThatArePendingInATransaction) {
  harness.commit_in_transaction(ProducerId(1), "clicks", 0, 9);
  replace_clicks(kNewId);
  harness.advance(0ms);
  harness.end_transaction(ProducerId(1), true);
  harness.start();
  EXPECT_EQ(fetched(), "7");
}

TEST_P(DeletedTopicsTest, KeepsAnOffsetOfTheNewTopicThatIsPendingInATransaction) {
  replace_clicks(kNewId);
  commit(1, 8);
  harness.commit_in_transaction(ProducerId(1), "clicks", 0, 9);
  harness.advance(5s);
  EXPECT_EQ(fetched(), "87");
  harness.end_transaction(ProducerId(1), true);
  harness.advance(5s);
  EXPECT_EQ(fetched(), "987");
}

TEST_P(DeletedTopicsTest, OneStepRemovesOnlySomeOfManyOffsets) {
  for (int group = 0; group < 8; ++group) {
    const std::string name = "many-" + std::to_string(group);
    CommitCommand command{.group_id = name, .topics = {{"clicks", clicks, {}}}};
    for (int partition = 0; partition < 700; ++partition) command.topics[0].partitions.push_back({partition, 1});
    harness.commit(command);
  }
  replace_clicks(kZeroUuid);
  Effects first;
  harness.machine().deleted_topics().remove_stale(harness.machine().offsets(), harness.now().instant, first);
  EXPECT_LT(first.records.size(), 2800U);
  harness.advance(2s);
  EXPECT_EQ(harness.machine().offsets().stable().groups().size(), 1U);
  EXPECT_FALSE(harness.machine().deleted_topics().next_deadline());
}

INSTANTIATE_TEST_SUITE_P(WithAndWithoutTopicIds, DeletedTopicsTest, ::testing::Bool());

}  // namespace
}  // namespace muir::server
