#include "server/broker/links/import/import_commands.h"

#include <gtest/gtest.h>

#include "server/coordinator/transaction/transaction_record.h"
#include "server/coordinator/transaction/transaction_testing.h"

namespace muir::server {
namespace {

class ImportCommands : public ::testing::Test {
 protected:
  void replay(const std::vector<CoordinatorRecord>& records, ProducerId producer = kNoProducerId) {
    for (const CoordinatorRecord& record : records) {
      ReplayedRecord replayed{groups.end_offset(), producer, record.key, std::nullopt};
      if (record.value) replayed.value = ByteView(*record.value);
      EXPECT_TRUE(groups.replay(replayed, false));
    }
  }

  void put_group(const ImportEntry& entry) {
    Effects effects;
    import_group(groups, entry, false, [](std::string_view topic) { return topic != "other"; }, effects);
    replay(effects.records);
  }

  bool put_transaction(std::optional<std::int16_t> interrupted = std::nullopt) {
    const ImportEntry entry{
        "payments", {transaction_record("payments", open, TransactionVersion::v0)}, {}, interrupted};
    Effects effects;
    const bool is_imported = import_transaction(*transactions.machine, entry, true, effects);
    transactions.append(effects);
    return is_imported;
  }

  static TransactionalProducer in_epoch(std::int16_t epoch) {
    return {"payments", {ProducerId{7}, epoch}, TransactionVersion::v2};
  }
  static CoordinatorRecord offset(std::int32_t partition, std::int64_t at) {
    return offset_commit_record("g", "orders", partition, {.offset = at});
  }

  const GroupSettings settings{};
  GroupMachine groups{settings, Uuid::random};
  TransactionTestHarness transactions;
  TransactionMetadata open{
      .producer = {ProducerId{7}, 3}, .state = TransactionState::ongoing, .partitions = {{"orders", 0}, {"kept", 0}}};
};

TEST_F(ImportCommands, AnUnfinishedRepetitionKeepsPendingOffsets) {
  replay({offset(0, 1), offset(1, 1), offset(2, 1)});
  const ImportEntry entry{"g", {offset(0, 5)}, {{7, 3, {offset(0, 8), offset(1, 9)}}}};
  put_group(entry);
  EXPECT_EQ(groups.offsets().stable().topics_of("g")->at("orders").size(), 1U);
  replay(entry.pending[0].records, ProducerId{7});
  put_group(entry);
  groups.replay_end_of_transaction(ProducerId{7}, true);
  EXPECT_EQ(groups.offsets().stable().topics_of("g")->at("orders").at(0).offset, 8);
  EXPECT_EQ(groups.offsets().stable().topics_of("g")->at("orders").at(1).offset, 9);
}

TEST_F(ImportCommands, PiecesOfALargeGroupAddUp) {
  const auto pieces =
      split_import_entry({"g", {offset(0, 5), offset(1, 5), offset(2, 5)}}, 2 * import_bytes_of(offset(0, 5)));
  ASSERT_EQ(pieces.size(), 2U);
  for (const std::size_t piece : {0U, 1U, 0U}) put_group(*from_link_json<ImportEntry>(to_link_json(pieces[piece])));
  EXPECT_EQ(groups.offsets().stable().topics_of("g")->at("orders").size(), 3U);
}

TEST_F(ImportCommands, ARepetitionDoesNotReopenATransaction) {
  EXPECT_TRUE(put_transaction());
  transactions.advance(std::chrono::seconds(11));
  transactions.complete_all();
  EXPECT_TRUE(put_transaction());
  EXPECT_EQ(transactions.metadata().state, TransactionState::complete_abort);
  open.producer.id = ProducerId{8};
  EXPECT_FALSE(put_transaction());
}

TEST_F(ImportCommands, OneInterruptedProducerGetsANewIdAndNoneCommits) {
  open = {.producer = {ProducerId{7}, 32767},
          .state = TransactionState::prepare_abort,
          .client_version = TransactionVersion::v2};
  put_transaction(3);
  transactions.complete_all();
  EXPECT_EQ(transactions.add(in_epoch(4)), wire::ErrorCode::UNKNOWN_PRODUCER_ID);
  EXPECT_EQ(transactions.end(in_epoch(4), true).error, wire::ErrorCode::PRODUCER_FENCED);
  EXPECT_NE(transactions.end(in_epoch(2), false).error, wire::ErrorCode::NONE);
  EXPECT_EQ(transactions.end(in_epoch(4), false).producer, (ProducerIdAndEpoch{ProducerId{1000}, 0}));
  EXPECT_NE(transactions.end(in_epoch(3), false).error, wire::ErrorCode::NONE);
  transactions.init();
  EXPECT_EQ(transactions.init(in_epoch(4).producer).error, wire::ErrorCode::PRODUCER_FENCED);
}

TEST_F(ImportCommands, WipeEndsATransactionOutsideTheCopiesFirst) {
  const auto wipe = [this] {
    Effects effects;
    const auto is_copy = [](const TopicPartition& partition) { return partition.topic == "orders"; };
    const bool is_removed = wipe_transaction(*transactions.machine, "payments", is_copy, transactions.now, effects);
    transactions.append(effects);
    return is_removed;
  };
  put_transaction();
  EXPECT_FALSE(wipe());
  EXPECT_EQ(transactions.metadata().partitions, (PartitionSet{{"kept", 0}}));
  transactions.complete_all();
  EXPECT_TRUE(wipe() && transactions.machine->entries().empty());
}

}  // namespace
}  // namespace muir::server
