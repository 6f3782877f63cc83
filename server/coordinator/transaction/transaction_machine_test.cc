#include "server/coordinator/transaction/transaction_machine.h"

#include <algorithm>
#include <array>
#include <random>

#include <gtest/gtest.h>

#include "server/coordinator/transaction/transaction_testing.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;
using enum TransactionState;
using wire::ErrorCode;

struct TransactionMachineTest : ::testing::Test, TransactionTestHarness {};

TEST_F(TransactionMachineTest, AbortsATransactionAfterItsTimeOut) {
  const ProducerIdAndEpoch producer = init().producer;
  add({kId, producer});
  advance(60s);
  EXPECT_EQ(metadata().state, ongoing);

  advance(10s);
  EXPECT_EQ(metadata().state, prepare_abort);
  complete_all();
  EXPECT_EQ(end({kId, producer}, true).error, ErrorCode::PRODUCER_FENCED);
  EXPECT_EQ(init(producer).error, ErrorCode::NONE) << "the producer may continue with a new epoch";
}

TEST_F(TransactionMachineTest, RepeatsAnAbortThatTheLogHasRefused) {
  add({kId, init().producer});
  refuses_appends = true;
  advance(70s);
  refuses_appends = false;
  advance(10s);
  EXPECT_EQ(metadata().state, prepare_abort);
}

TEST_F(TransactionMachineTest, NeverAbortsATwoPhaseTransaction) {
  settings.timeout_check_interval = 24h;
  restart();
  add({kId, init(InitCommand{kId, 1, std::nullopt, true}).producer});
  advance(60 * 24h);
  EXPECT_EQ(metadata().state, ongoing);
}

TEST_F(TransactionMachineTest, RemovesIdleIdsInBatchesOfLimitedSize) {
  settings.id_expiration = 2h;
  restart();
  for (int i = 0; i < 100; ++i) init(InitCommand{std::string(1000, 'x') + std::to_string(i), kTimeoutMs});
  add({kId, init().producer});
  advance(1h + 59min);
  EXPECT_EQ(machine->entries().size(), 101U);

  advance(2min);
  EXPECT_EQ(machine->entries().size(), 1U) << "the id whose markers are missing stays";
  EXPECT_LT(std::ranges::max(batch_sizes), 40U);
  EXPECT_EQ(load()->entries().size(), 1U);
}

TEST_F(TransactionMachineTest, OffersOnlyUnfinishedTransactionsAfterARestart) {
  const TransactionalProducer who{kId, init().producer};
  add(who);
  end(who, false);
  complete_all();
  add(who, {{"refunds", 1}});
  end(who, true);

  restart();
  const auto prepared = machine->take_prepared();
  ASSERT_EQ(prepared.size(), 1U);
  EXPECT_TRUE(prepared[0].metadata.is_commit());
  EXPECT_EQ(prepared[0].metadata.partitions, (PartitionSet{{"refunds", 1}}));
  EXPECT_TRUE(machine->take_prepared().empty());
}

void run_random_transaction_command(TransactionTestHarness& harness, std::mt19937& random) {
  constexpr std::array<std::string_view, 3> kIds{"a", "b", "c"};
  TransactionalProducer who{kIds[random() % kIds.size()]};
  if (const auto* const entry = harness.machine->find(who.transactional_id)) who.producer = entry->metadata.producer;
  if (random() % 5 == 0) --who.producer.epoch;
  if (random() % 2 == 0) who.version = TransactionVersion::v2;
  harness.refuses_appends = random() % 10 == 0;
  const auto choice = random() % 20;
  if (choice < 2) {
    harness.init(InitCommand{who.transactional_id, 20'000, choice == 0 ? std::optional(who.producer) : std::nullopt});
  } else if (choice < 9) {
    harness.add(who, {{random() % 2 == 0 ? "x" : "y", static_cast<std::int32_t>(random() % 3)}});
  } else if (choice < 13) {
    harness.end(who, random() % 2 == 0);
  } else if (choice < 17) {
    harness.complete_all();
  } else if (choice < 18) {
    harness.advance(std::chrono::seconds(random() % 40));
  } else if (choice < 19) {
    harness.cluster_version = static_cast<TransactionVersion>(random() % 3);
  } else {
    harness.restart();
  }
}

TEST(TransactionMachineProperty, LiveStateEqualsReplayedState) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937 random(seed);
    TransactionTestHarness harness;
    harness.settings.id_expiration = harness.settings.expiration_check_interval = 1min;
    harness.restart();
    for (int step = 0; step < 300; ++step) run_random_transaction_command(harness, random);

    const auto replayed = harness.load();
    ASSERT_EQ(replayed->entries().size(), harness.machine->entries().size());
    for (const auto& [id, entry] : harness.machine->entries()) {
      ASSERT_NE(replayed->find(id), nullptr);
      EXPECT_EQ(replayed->find(id)->metadata, entry.metadata);
    }
  }
}

}  // namespace
}  // namespace muir::server
