#include "storage/log/producers/transaction_guards.h"

#include <limits>

#include <gtest/gtest.h>

#include "storage/log/batches_testing.h"

namespace muir::storage {
namespace {

constexpr ProducerId kProducer{7};

struct TransactionGuardsTest : ::testing::Test, testing::LogBench {
  TransactionGuardsTest() { open(); }

  Result<VerificationGuard> begin(std::int16_t epoch, std::int32_t sequence = 0, bool bumps_epoch = false) {
    return log->appender().begin_verification({kProducer, epoch, sequence, bumps_epoch});
  }

  Error write(std::int16_t epoch, std::int32_t sequence, std::optional<VerificationGuard> guard) {
    OwnedBytes batch = testing::make_batch(
        {.producer_id = kProducer.value, .producer_epoch = epoch, .base_sequence = sequence, .is_transactional = true});
    return error_of(batch, AppendOrigin::client, {.guard = guard});
  }

  Error mark(std::int16_t epoch, bool bumps_epoch = false) {
    OwnedBytes batch = EndTxnMarker{true, 0, testing::kTestTime}.to_batch(kProducer, epoch);
    return error_of(batch, AppendOrigin::coordinator, {.marker_bumps_epoch = bumps_epoch});
  }

  Error error_of(OwnedBytes& batch, AppendOrigin origin, TransactionChecks checks) {
    const auto appended = log->appender().append_as_leader(batch, leader_epoch, origin, nullptr, checks).run_inline();
    return appended ? Error{} : appended.error();
  }
};

TEST_F(TransactionGuardsTest, OnlyTheFirstBatchOfATransactionNeedsAVerification) {
  EXPECT_EQ(write(0, 0, kNoGuard), Errc::invalid_txn_state);
  EXPECT_FALSE(write(0, 0, *begin(0)));

  EXPECT_EQ(*begin(0, 1), kNoGuard);
  EXPECT_FALSE(write(0, 1, kNoGuard));
}

TEST_F(TransactionGuardsTest, AMarkerDuringTheVerificationInvalidatesIt) {
  const VerificationGuard guard = *begin(0);
  ASSERT_FALSE(mark(0));
  EXPECT_EQ(write(0, 0, guard), Errc::invalid_txn_state);

  const VerificationGuard next = *begin(0);
  EXPECT_EQ(write(0, 0, guard), Errc::invalid_txn_state) << "the guard of a later verification is another";
  EXPECT_FALSE(write(0, 0, next));
}

TEST_F(TransactionGuardsTest, AMarkerThatIsCopiedFromALeaderInvalidatesItToo) {
  const VerificationGuard guard = *begin(0);
  ASSERT_TRUE(replicate(testing::make_marker(kProducer.value, 0, true, 0)));
  EXPECT_EQ(write(0, 0, guard), Errc::invalid_txn_state);
}

TEST_F(TransactionGuardsTest, InVersion2TheMarkerOfThePreviousTransactionKeepsItValid) {
  ASSERT_FALSE(write(0, 0, *begin(0, 0, true)));
  const VerificationGuard guard = *begin(1, 0, true);
  ASSERT_FALSE(mark(1, true));
  EXPECT_FALSE(write(1, 0, guard));
}

TEST_F(TransactionGuardsTest, AFencedProducerIsRefusedBeforeAndAfterTheVerification) {
  const VerificationGuard guard = *begin(0);
  ASSERT_FALSE(mark(1));
  EXPECT_EQ(write(0, 0, guard), Errc::invalid_producer_epoch);
  EXPECT_EQ(begin(0).error(), Errc::invalid_producer_epoch);
}

TEST_F(TransactionGuardsTest, ALaterBatchDoesNotOvertakeOneWhoseVerificationHasFailed) {
  const VerificationGuard guard = *begin(0, 5);
  EXPECT_EQ(*begin(0, 6), guard);
  EXPECT_EQ(write(0, 6, guard), Errc::out_of_order_sequence);
  EXPECT_FALSE(write(0, 5, guard));
}

TEST_F(TransactionGuardsTest, ALateCopyOfAStoredBatchDoesNotBlockTheNextOne) {
  for (int sequence = 0; sequence < 8; ++sequence) {
    ASSERT_TRUE(begin(0, 0));  // The copy, which its coordinator rejects.
    const VerificationGuard guard = *begin(0, sequence);
    EXPECT_EQ(write(0, sequence + 1, guard), Errc::out_of_order_sequence);
    ASSERT_FALSE(write(0, sequence, guard)) << sequence;
    ASSERT_FALSE(mark(0));
  }
}

TEST_F(TransactionGuardsTest, InVersion2ATransactionBeginsWithSequenceZero) {
  EXPECT_EQ(write(3, 5, *begin(3, 5, true)), Errc::out_of_order_sequence);
  EXPECT_FALSE(write(3, 0, *begin(3, 0, true)));
}

TEST_F(TransactionGuardsTest, ALateMarkerOfVersion2DoesNotEndTheNextTransaction) {
  ASSERT_FALSE(mark(1, true));
  EXPECT_FALSE(mark(1, true)) << "a coordinator may repeat its marker";
  ASSERT_FALSE(write(1, 0, *begin(1, 0, true)));

  EXPECT_EQ(mark(1, true), Errc::invalid_producer_epoch);
  EXPECT_TRUE(log->producers().find(kProducer)->current_txn_first_offset);
  EXPECT_FALSE(mark(2, true));
}

TEST_F(TransactionGuardsTest, ATransactionWithTheHighestEpochCanEnd) {
  constexpr std::int16_t kHighest = std::numeric_limits<std::int16_t>::max();
  ASSERT_FALSE(write(kHighest, 0, std::nullopt));
  EXPECT_FALSE(mark(kHighest, true));
}

TEST_F(TransactionGuardsTest, AVerificationExpiresWithTheProducers) {
  const VerificationGuard guard = *begin(0);
  clock.advance(std::chrono::milliseconds(config.producer_id_expiration_ms));
  log->appender().forget_expired_producers();
  EXPECT_EQ(write(0, 0, guard), Errc::invalid_txn_state);
}

TEST_F(TransactionGuardsTest, AMarkerIsAppendedWhateverTheLimitOfBatches) {
  config.max_message_bytes = 70;
  log->set_config(config);
  EXPECT_FALSE(mark(0));
}

}  // namespace
}  // namespace muir::storage
