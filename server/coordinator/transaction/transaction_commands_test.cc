#include <gtest/gtest.h>

#include "server/coordinator/transaction/transaction_record.h"
#include "server/coordinator/transaction/transaction_testing.h"

namespace muir::server {
namespace {

using enum wire::ErrorCode;
using enum TransactionState;

constexpr bool kCommit = true;
constexpr bool kAbort = false;
constexpr std::int16_t kLastEpoch = TransactionMetadata::kFencingEpoch - 1;

struct TransactionCommands : ::testing::Test, TransactionTestHarness {
  static ProducerIdAndEpoch at(std::int16_t epoch, std::int64_t id = 1000) { return {ProducerId{id}, epoch}; }
  static TransactionalProducer v1(std::int16_t epoch, std::int64_t id = 1000) { return {kId, at(epoch, id)}; }
  static TransactionalProducer v2(std::int16_t epoch, std::int64_t id = 1000) {
    return {kId, at(epoch, id), TransactionVersion::v2};
  }

  // Starts with a producer that has used all epochs of its id.
  void exhaust() {
    const TransactionMetadata exhausted{.producer = at(kLastEpoch, 7), .timeout_ms = kTimeoutMs};
    append({.records = {transaction_record(kId, exhausted, cluster_version)}});
  }
};

TEST_F(TransactionCommands, InitGivesEachNewProducerTheNextEpoch) {
  EXPECT_EQ(init().producer, at(0));
  EXPECT_EQ(init().producer, at(1));
  EXPECT_EQ(add(v1(0)), PRODUCER_FENCED);
}

TEST_F(TransactionCommands, InitRepeatsItsResponseForAProducerThatHasMissedIt) {
  init();
  EXPECT_EQ(init(at(0)).producer, at(1));
  EXPECT_EQ(init(at(0)).producer, at(1));
  EXPECT_EQ(init(at(1, 99)).error, PRODUCER_FENCED);

  init();
  EXPECT_EQ(init(at(1)).error, PRODUCER_FENCED) << "another producer has taken the id";
}

TEST_F(TransactionCommands, InitAbortsTheOpenTransactionFirst) {
  for (const TransactionVersion version : {TransactionVersion::v0, TransactionVersion::v2}) {
    cluster_version = version;
    const ProducerIdAndEpoch old = init().producer;
    add({kId, old});

    EXPECT_EQ(init().error, CONCURRENT_TRANSACTIONS);
    EXPECT_EQ(metadata().state, prepare_abort);
    EXPECT_EQ(metadata().producer.epoch, old.epoch + 1);
    EXPECT_EQ(init().error, CONCURRENT_TRANSACTIONS);
    EXPECT_EQ(end({kId, old}, kCommit).error, PRODUCER_FENCED);

    complete_all();
    EXPECT_EQ(init().producer.epoch, old.epoch + 2);
  }
}

TEST_F(TransactionCommands, InitReplacesAnExhaustedId) {
  exhaust();
  EXPECT_EQ(init(at(kLastEpoch, 7)).producer, at(0));
  EXPECT_EQ(init(at(kLastEpoch, 7)).producer, at(0)) << "a retry";
}

TEST_F(TransactionCommands, InitChecksItsArgumentsInKafkasOrder) {
  EXPECT_EQ(validate({"", 0, std::nullopt, true, true}, settings), INVALID_REQUEST);
  EXPECT_EQ(validate({std::string(32768, 'x'), 1}, settings), INVALID_REQUEST);
  EXPECT_EQ(validate({kId, 0, std::nullopt, true, true}, settings), TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
  EXPECT_EQ(validate({kId, 0, std::nullopt, false, true}, settings), UNSUPPORTED_VERSION);
  EXPECT_EQ(validate({kId, 0}, settings), INVALID_TRANSACTION_TIMEOUT);
  EXPECT_EQ(validate({kId, 900'001}, settings), INVALID_TRANSACTION_TIMEOUT);
  EXPECT_EQ(validate({kId, 900'000}, settings), NONE);
  settings.allows_two_phase_commit = true;
  EXPECT_EQ(validate({kId, 0, std::nullopt, true}, settings), NONE);
}

TEST_F(TransactionCommands, AddWritesOnlyWhatIsNew) {
  EXPECT_EQ(add(v1(0)), INVALID_PRODUCER_ID_MAPPING);
  init();
  EXPECT_EQ(add(v1(0, 99)), INVALID_PRODUCER_ID_MAPPING);
  EXPECT_EQ(add(v1(0)), NONE);
  const std::int64_t began = now.wall_ms;
  const std::size_t records = log.size();
  advance(std::chrono::seconds(1));

  EXPECT_EQ(add(v1(0)), NONE);
  EXPECT_EQ(log.size(), records);
  EXPECT_EQ(add(v1(0), {{"refunds", 3}}), NONE);
  EXPECT_EQ(metadata().partitions, (PartitionSet{{"orders", 0}, {"refunds", 3}}));
  EXPECT_EQ(metadata().start_ms, began);
}

TEST_F(TransactionCommands, VerifyJudgesEachPartition) {
  init();
  add(v1(0));
  const PartitionSet both{{"orders", 0}, {"orders", 1}};
  EXPECT_EQ(machine->verify_partitions(v1(0), both),
            (PartitionErrors{{{"orders", 0}, NONE}, {{"orders", 1}, TRANSACTION_ABORTABLE}}));
  EXPECT_EQ(machine->verify_partitions(v1(1), both), same_error_for(both, PRODUCER_FENCED));
  end(v1(0), kCommit);
  EXPECT_EQ(machine->verify_partitions(v1(0), both), same_error_for(both, CONCURRENT_TRANSACTIONS));
}

TEST_F(TransactionCommands, EndOfVersion1KeepsTheEpochAndMayBeRepeated) {
  init();
  EXPECT_EQ(end(v1(0), kAbort).error, INVALID_TXN_STATE);
  add(v1(0));
  EXPECT_EQ(end(v1(0), kCommit).producer, at(0));
  EXPECT_EQ(end(v1(0), kCommit).error, CONCURRENT_TRANSACTIONS);

  complete_all();
  EXPECT_EQ(metadata().state, complete_commit);
  EXPECT_EQ(end(v1(0), kCommit).error, NONE);
  EXPECT_EQ(end(v1(0), kAbort).error, INVALID_TXN_STATE);
}

TEST_F(TransactionCommands, EndOfVersion2BumpsTheEpochAndARetryGetsTheSame) {
  init();
  add(v2(0));
  EXPECT_EQ(end(v2(0), kCommit).producer, at(1));
  EXPECT_EQ(end(v2(0), kCommit).error, CONCURRENT_TRANSACTIONS);

  complete_all();
  EXPECT_EQ(end(v2(0), kCommit).producer, at(1));
  EXPECT_EQ(end(v2(0), kAbort).error, INVALID_TXN_STATE);
  EXPECT_EQ(end(v2(1), kCommit).error, INVALID_TXN_STATE);
}

TEST_F(TransactionCommands, AnUnfinishedTransactionComesBeforeMostOtherErrors) {
  init();
  add(v2(0));
  end(v2(0), kCommit);

  EXPECT_EQ(init(at(5, 99)).error, CONCURRENT_TRANSACTIONS);
  EXPECT_EQ(add(v2(5, 99)), CONCURRENT_TRANSACTIONS);
  EXPECT_EQ(end(v2(5, 99), kAbort).error, CONCURRENT_TRANSACTIONS);
  EXPECT_EQ(end(v1(1), kAbort).error, CONCURRENT_TRANSACTIONS);
  EXPECT_EQ(end(v1(0), kAbort).error, PRODUCER_FENCED);
}

TEST_F(TransactionCommands, ALateEndOfVersion2DoesNotEndTheNextTransaction) {
  init();
  add(v2(0));
  end(v2(0), kCommit);
  complete_all();
  add(v2(1));

  EXPECT_EQ(end(v2(0), kCommit).error, PRODUCER_FENCED);
  EXPECT_EQ(metadata().state, ongoing);
}

TEST_F(TransactionCommands, Version2MayAbortWithoutPartitions) {
  init();
  EXPECT_EQ(end(v2(0), kCommit).error, INVALID_TXN_STATE);
  EXPECT_EQ(end(v2(0), kAbort).producer, at(1));
  complete_all();
  EXPECT_EQ(end(v2(1), kAbort).producer, at(2));
}

TEST_F(TransactionCommands, EndOfVersion2ReplacesAnExhaustedIdAfterTheMarkers) {
  exhaust();
  add(v2(kLastEpoch, 7));
  EXPECT_EQ(end(v2(kLastEpoch, 7), kCommit).producer, at(0));
  EXPECT_EQ(metadata().producer, at(TransactionMetadata::kFencingEpoch, 7)) << "the markers have the old id";

  restart();
  complete_all();
  EXPECT_EQ(end(v2(kLastEpoch, 7), kCommit).producer, at(0)) << "a retry";
  EXPECT_EQ(add(v2(0)), NONE);
}

TEST_F(TransactionCommands, FencingReplacesAnExhaustedId) {
  exhaust();
  add(v2(kLastEpoch, 7));
  init();
  complete_all();
  EXPECT_EQ(metadata().producer, at(0));
  EXPECT_EQ(end(v2(kLastEpoch, 7), kCommit).error, INVALID_TXN_STATE);
  EXPECT_EQ(init().producer, at(1));
}

TEST_F(TransactionCommands, ARepeatedCompletionLeavesTheNextTransactionAlone) {
  init();
  add(v1(0));
  end(v1(0), kCommit);
  const PreparedTransaction first = machine->take_prepared().at(0);
  complete(first);
  add(v1(0));
  end(v1(0), kCommit);

  complete(first);
  EXPECT_EQ(metadata().state, prepare_commit);
}

TEST_F(TransactionCommands, ADecisionThatTheLogRefusesGetsNoMarkers) {
  init();
  add(v2(0));
  refuses_appends = true;
  end(v2(0), kCommit);
  EXPECT_EQ(metadata().state, ongoing);
  EXPECT_TRUE(machine->take_prepared().empty());
}

}  // namespace
}  // namespace muir::server
