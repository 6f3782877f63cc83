#include "server/coordinator/transaction/transaction_record.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

const TransactionMetadata kPrepared{.producer = {ProducerId{7}, 3},
                                    .previous_producer_id = ProducerId{7},
                                    .next_producer_id = ProducerId{8},
                                    .timeout_ms = 60'000,
                                    .state = TransactionState::prepare_commit,
                                    .partitions = {{"orders", 0}, {"orders", 2}, {"refunds", 1}},
                                    .start_ms = 10,
                                    .last_update_ms = 20,
                                    .client_version = TransactionVersion::v2};

Result<TransactionRecord> parse(const CoordinatorRecord& record) {
  return parse_transaction_record(record.key, record.value ? std::optional<ByteView>(*record.value) : std::nullopt);
}

std::int16_t version_of(const CoordinatorRecord& record) { return load_big_endian<std::int16_t>(record.value->data()); }

TEST(TransactionRecord, KeepsEveryField) {
  const CoordinatorRecord record = transaction_record("payments", kPrepared, TransactionVersion::v2);
  const auto parsed = parse(record);
  ASSERT_TRUE(parsed);
  EXPECT_EQ(parsed->transactional_id, "payments");
  EXPECT_EQ(parsed->value, kPrepared);
  EXPECT_FALSE(parse(transaction_tombstone("payments"))->value);
}

TEST(TransactionRecord, HasVersion0OnlyAtLevel0AndIfThatLosesNothing) {
  TransactionMetadata old = kPrepared;
  old.next_producer_id = kNoProducerId;
  old.client_version = TransactionVersion::v0;
  EXPECT_EQ(version_of(transaction_record("a", old, TransactionVersion::v0)), 0);
  EXPECT_EQ(version_of(transaction_record("a", old, TransactionVersion::v1)), 1);
  EXPECT_EQ(version_of(transaction_record("a", kPrepared, TransactionVersion::v0)), 1);
}

TEST(TransactionRecord, IsRefusedIfItIsCutOrUnknown) {
  const CoordinatorRecord whole = transaction_record("a", kPrepared, TransactionVersion::v2);
  for (std::size_t size = 0; size < whole.value->size(); ++size)
    EXPECT_FALSE(parse_transaction_record(whole.key, ByteView(*whole.value).first(size))) << size;

  CoordinatorRecord other_type = whole;
  other_type.key[1] = std::byte{1};
  EXPECT_FALSE(parse(other_type));
  CoordinatorRecord later_version = whole;
  (*later_version.value)[1] = std::byte{2};
  EXPECT_FALSE(parse(later_version));
  TransactionMetadata unknown_state = kPrepared;
  unknown_state.state = TransactionState::dead;
  EXPECT_FALSE(parse(transaction_record("a", unknown_state, TransactionVersion::v2)));
}

}  // namespace
}  // namespace muir::server
