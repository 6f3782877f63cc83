#include "server/broker/links/state/state_table.h"

#include <random>

#include <gmock/gmock.h>

#include "server/broker/links/state/followed_partition_testing.h"
#include "server/broker/links/state/link_documents.h"
#include "server/coordinator/group/committed_offsets.h"
#include "wire/record/legacy_messages_testing.h"

namespace muir::server {
namespace {

using ::testing::ElementsAre;

struct StateTableTest : ::testing::Test {
  static std::int64_t offset_in(const StateTable& from, const std::string& group = "g") {
    const auto offsets = LinkedState(from).group("acme." + group).offsets;
    return offsets.empty()
               ? -1
               : std::get<OffsetCommitRecord>(*parse_group_record(offsets[0].key, offsets[0].value)).value->offset;
  }

  const LinkNames names = names_into_acme();
  StateTable table, loaded;
  FollowedPartition source{table, names};
};

TEST_F(StateTableTest, HasTheOffsetsOfACoordinatorAfterAnyHistory) {
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): each run has the same history.
  CommittedOffsets expected;
  for (int step = 0; step < 5'000; ++step) {
    const std::string group = std::to_string(random() % 3);
    const ProducerId producer{static_cast<std::int64_t>(random() % 5) - 1};
    const auto action = random() % 12;
    if (action < 4) {
      ASSERT_TRUE(source.mark(producer.value, action > 0));
      expected.end_of_transaction(producer, action > 0);
    } else {
      const CoordinatorRecord record = action == 4 ? offset_commit_tombstone(group, "t", 0) : test_offset(step, group);
      ASSERT_TRUE(source.write({record}, producer.value));
      expected.replay(std::get<OffsetCommitRecord>(*parse_group_record(record.key, record.value)), Offset{step},
                      producer);
    }
    const CommittedOffset* const offset = expected.tables()[0]->find(group, "t", 0);
    ASSERT_EQ(offset_in(table, group), offset == nullptr ? -1 : offset->offset) << step;
    if (step % 7 != 0) continue;
    save_one_batch(table, loaded);
    const auto &live = table.part(FollowedTopic::groups, 0), &saved = loaded.part(FollowedTopic::groups, 0);
    ASSERT_TRUE(live.section.entries() == saved.section.entries() && live.position == saved.position) << step;
    ASSERT_EQ(live.section.bytes(), saved.section.bytes());
  }
}

TEST_F(StateTableTest, WritesNothingWithoutAChange) {
  source.write({test_offset(1)});
  EXPECT_TRUE(save_one_batch(table, loaded));
  EXPECT_FALSE(save_one_batch(table, loaded));
  EXPECT_TRUE(loaded.take_unsaved().empty());
}

TEST_F(StateTableTest, ReadsOldMessageFormatsAndCompressedBatches) {
  const CoordinatorRecord record = test_offset(7);
  wire::testing::OldMessage message{0, std::string(as_text(record.key)), std::string(as_text(*record.value))};
  (*message.key)[1] = 0;  // The oldest type of key.
  ASSERT_TRUE(source.read(wire::testing::make_old_wrapper(1, wire::CompressionType::gzip, {message})));
  EXPECT_EQ(offset_in(table), 7);
  source.end = 1;
  source.compression.type = wire::CompressionType::zstd;
  ASSERT_TRUE(source.write({test_offset(8)}));
  EXPECT_EQ(offset_in(table), 8);
  source.last_batch.back() ^= std::byte{1};
  EXPECT_FALSE(source.read(source.last_batch));
}

TEST_F(StateTableTest, KeepsTheOldStateWhileItReadsAgainAfterAGap) {
  source.write({test_offset(1, "deleted"), test_offset(5)});
  ++source.end;  // The tombstone has expired.
  EXPECT_FALSE(source.write({test_offset(6)}));
  EXPECT_EQ(source.cursor.fetch_offset(), 0);
  EXPECT_TRUE(source.read(source.last_batch));
  EXPECT_EQ(offset_in(table), 5);
  source.finish();
  EXPECT_EQ(offset_in(table), 6);
  EXPECT_THAT(LinkedState(table).group_ids(), ElementsAre("acme.g"));
}

TEST_F(StateTableTest, ComparesTheLastBatchWithThatOfANewLeader) {
  source.write({test_offset(1)});
  source.cursor.begin_pass(1, 0);
  source.finish();
  EXPECT_FALSE(source.cursor.is_done());
  EXPECT_TRUE(source.read(source.last_batch));
  EXPECT_TRUE(source.cursor.is_done());
  source.cursor.begin_pass(2, 0);
  source.end = source.cursor.fetch_offset();
  EXPECT_FALSE(source.write({test_offset(2)}));
  EXPECT_TRUE(source.cursor.is_rebuilding());
}

TEST_F(StateTableTest, ACrashInALargeCommitLosesNoOffsetAndRereadsThePartition) {
  const auto group = [](int i) { return std::string(30'000, 'g') + std::to_string(i); };
  for (int i = 0; i < 50; ++i) {
    source.write({test_offset(9, group(i))}, 4);
    save_one_batch(table, loaded);
  }
  source.mark(4, true);
  std::vector<bool> rereads;
  while (save_one_batch(table, loaded)) {
    EXPECT_EQ(LinkedState(loaded).group_count(), 50U);
    rereads.push_back(StateCursor(FollowedTopic::groups, loaded.part(FollowedTopic::groups, 0), 1).is_rebuilding());
  }
  EXPECT_THAT(rereads, ElementsAre(true, true, false));
  EXPECT_EQ(offset_in(loaded, group(49)), 9);
}

TEST_F(StateTableTest, UsesTheNewerOfTwoPartitionsWithTheSameGroup) {
  FollowedPartition second(table, names, FollowedTopic::groups, 1);
  source.write({test_offset(10)});
  second.write({test_offset(20)});
  EXPECT_EQ(offset_in(table), 20);
  table.keep_only(FollowedTopic::groups, 0, 1).run_inline();
  EXPECT_EQ(offset_in(table), 10);
}

TEST_F(StateTableTest, CombinesTheUpdatesOfASharePartition) {
  FollowedPartition shares(table, names, FollowedTopic::shares);
  const SharePartitionKey key{"g", Uuid::random(), 2};
  shares.write({share_snapshot_record(key, {.state = {.state_epoch = 4, .start_offset = 0, .batches = {{0, 5, 0, 1}}}}),
                share_update_record(key, {.state = {.start_offset = 2, .batches = {{4, 5, 2, 1}}}})});
  const LinkedSharePartition found = LinkedState(table).share_partitions().at(0);
  EXPECT_EQ(found.key.group_id, "acme.g");
  EXPECT_EQ(found.stored.state,
            (ShareState{.state_epoch = 4, .start_offset = 2, .batches = {{2, 3, 0, 1}, {4, 5, 2, 1}}}));
  shares.write({share_state_tombstone(key)});
  EXPECT_TRUE(LinkedState(table).share_partitions().empty());
}

TEST(LinkDocuments, ReplacesATextWithItsLastRecord) {
  LinkDocuments documents;
  std::optional<std::string> current;
  for (const std::string& text :
       {std::string(2 * LinkDocuments::kChunkBytes + 1, 'a'), std::string("b"), std::string("c"), std::string()}) {
    for (const CoordinatorRecord& record : documents.records_for("seal", text)) {
      EXPECT_TRUE(documents.find("seal") == current);
      documents.replay(record.key, record.value);
    }
    current = text;
  }
  EXPECT_EQ(documents.find("seal"), "");
}

}  // namespace

}  // namespace muir::server
