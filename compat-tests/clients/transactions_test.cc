// Transactions of librdkafka, which adds partitions by AddPartitionsToTxn (transaction version 1).
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "compat-tests/clients/rdkafka_cluster.h"
#include "compat-tests/clients/rdkafka_groups.h"

namespace muir::compat {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

constexpr auto kOk = RdKafka::ERR_NO_ERROR;
constexpr const char* kCommitted = "read_committed";
constexpr const char* kUncommitted = "read_uncommitted";

// Takes ownership of the result of a transactional call.
RdKafka::ErrorCode code_of(RdKafka::Error* result) {
  const std::unique_ptr<RdKafka::Error> error{result};
  return error ? error->code() : kOk;
}

class TransactionalProducer {
 public:
  explicit TransactionalProducer(const std::string& transactional_id, Settings settings = {})
      : producer_(with_id(transactional_id, std::move(settings))) {}

  RdKafka::ErrorCode init() { return code_of(producer_.handle().init_transactions(kPatienceMs)); }
  RdKafka::ErrorCode commit() { return code_of(producer_.handle().commit_transaction(kPatienceMs)); }
  RdKafka::ErrorCode abort() { return code_of(producer_.handle().abort_transaction(kPatienceMs)); }

  // Begins a transaction that has `value` in each of the partitions.
  void begin_with(const std::string& topic, const std::string& value, int partitions = 1) {
    EXPECT_EQ(code_of(producer_.handle().begin_transaction()), kOk);
    for (int partition = 0; partition < partitions; ++partition) EXPECT_EQ(send(topic, value, partition), kOk);
  }

  // Blocks until the record is acknowledged or has failed.
  RdKafka::ErrorCode send(const std::string& topic, const std::string& value, int partition = 0) {
    producer_.send(topic, {.key = {}, .value = value, .partition = partition});
    return producer_.flush().back().error;
  }

  // Adds the offset of partition 0 to the transaction, for the group of `consumer`.
  RdKafka::ErrorCode send_offset(TestConsumer& consumer, const std::string& topic, std::int64_t offset) {
    const std::unique_ptr<RdKafka::ConsumerGroupMetadata> group{consumer.handle().groupMetadata()};
    const std::unique_ptr<RdKafka::TopicPartition> position{RdKafka::TopicPartition::create(topic, 0, offset)};
    return code_of(producer_.handle().send_offsets_to_transaction({position.get()}, group.get(), kPatienceMs));
  }

  RdKafka::ErrorCode fatal_error() {
    std::string reason;
    return producer_.handle().fatal_error(reason);
  }

 private:
  static Settings with_id(const std::string& transactional_id, Settings settings) {
    settings.try_emplace("transactional.id", transactional_id);
    settings.try_emplace("log_level", "0");  // Errors are expected, and the tests check them.
    return settings;
  }

  TestProducer producer_;
};

void send_without_transaction(const std::string& topic, const std::string& value) {
  TestProducer producer;
  producer.send(topic, {.key = {}, .value = value});
  EXPECT_EQ(producer.flush().back().error, kOk);
}

// Returns each record as value@offset.
std::vector<std::string> texts_of(const std::vector<Record>& records) {
  std::vector<std::string> texts;
  texts.reserve(records.size());
  for (const Record& record : records) texts.push_back(record.value.value_or("") + "@" + std::to_string(record.offset));
  return texts;
}

// Returns the `count` records that are visible at the isolation level.  More of them fail the test.
std::vector<std::string> visible(const std::string& topic, const char* level, std::size_t count, int partitions = 1) {
  return texts_of(read_all(topic, partitions, count, {{"isolation.level", level}}));
}

// Returns the result of ListOffsets for the end of partition 0.
std::int64_t end_offset(const std::string& topic, const char* level) {
  TestConsumer consumer{{{"isolation.level", level}}};
  std::int64_t start = -1;
  std::int64_t end = -1;
  EXPECT_EQ(consumer.handle().query_watermark_offsets(topic, 0, &start, &end, kPatienceMs), kOk);
  return end;
}

// Returns the group's offset of partition 0.  A consumer with read_committed waits for pending offsets.
std::int64_t committed_offset(TestConsumer& consumer, const std::string& topic) {
  const std::unique_ptr<RdKafka::TopicPartition> position{RdKafka::TopicPartition::create(topic, 0)};
  std::vector<RdKafka::TopicPartition*> positions{position.get()};
  EXPECT_EQ(consumer.handle().committed(positions, kPatienceMs), kOk);
  EXPECT_EQ(position->err(), kOk);
  return position->offset();
}

TEST(Transactions, CommitShowsRecordsInAllPartitions) {
  const auto topic = new_topic("committed", 3);
  TransactionalProducer producer(topic);
  ASSERT_EQ(producer.init(), kOk);
  for (const char* value : {"a", "b"}) {
    producer.begin_with(topic, value, 3);
    ASSERT_EQ(producer.commit(), kOk);
  }
  // Each marker takes one offset.
  EXPECT_THAT(visible(topic, kCommitted, 6, 3), ElementsAre("a@0", "b@2", "a@0", "b@2", "a@0", "b@2"));
}

TEST(Transactions, AbortHidesRecordsOnlyFromReadCommitted) {
  const auto topic = new_topic("aborted", 2);
  TransactionalProducer producer(topic);
  ASSERT_EQ(producer.init(), kOk);
  producer.begin_with(topic, "aborted", 2);
  ASSERT_EQ(producer.abort(), kOk);
  producer.begin_with(topic, "kept", 2);
  ASSERT_EQ(producer.commit(), kOk);
  EXPECT_THAT(visible(topic, kCommitted, 2, 2), ElementsAre("kept@2", "kept@2"));
  EXPECT_THAT(visible(topic, kUncommitted, 4, 2), ElementsAre("aborted@0", "kept@2", "aborted@0", "kept@2"));
}

TEST(Transactions, AConsumerThatStartsInsideAnAbortedTransactionSkipsItsRest) {
  const auto topic = new_topic("interleaved");
  TransactionalProducer aborting(topic + "-aborting");
  TransactionalProducer committing(topic + "-committing");
  ASSERT_EQ(aborting.init(), kOk);
  ASSERT_EQ(committing.init(), kOk);
  aborting.begin_with(topic, "aborted");
  committing.begin_with(topic, "first");
  ASSERT_EQ(aborting.send(topic, "aborted"), kOk);
  ASSERT_EQ(committing.send(topic, "second"), kOk);
  ASSERT_EQ(committing.commit(), kOk);
  ASSERT_EQ(aborting.abort(), kOk);
  EXPECT_THAT(visible(topic, kCommitted, 2), ElementsAre("first@1", "second@3"));

  TestConsumer consumer{{{"isolation.level", kCommitted}}};
  consumer.assign(topic, 1, 2);
  EXPECT_THAT(texts_of(consumer.read(1)), ElementsAre("second@3"));
}

TEST(Transactions, ReadCommittedStopsAtAnOpenTransaction) {
  const auto topic = new_topic("open");
  TransactionalProducer producer(topic);
  ASSERT_EQ(producer.init(), kOk);
  send_without_transaction(topic, "before");
  producer.begin_with(topic, "open");
  send_without_transaction(topic, "after");
  EXPECT_THAT(visible(topic, kUncommitted, 3), ElementsAre("before@0", "open@1", "after@2"));
  EXPECT_EQ(end_offset(topic, kUncommitted), 3);
  EXPECT_EQ(end_offset(topic, kCommitted), 1);

  TestConsumer consumer{{{"isolation.level", kCommitted}, {"enable.partition.eof", "true"}}};
  consumer.assign(topic, 1, RdKafka::Topic::OFFSET_BEGINNING);
  EXPECT_THAT(texts_of(consumer.read(1)), ElementsAre("before@0"));
  EXPECT_EQ(consumer.next().first, RdKafka::ERR__PARTITION_EOF);
  ASSERT_EQ(producer.commit(), kOk);
  EXPECT_THAT(texts_of(consumer.read(2)), ElementsAre("open@1", "after@2"));
  EXPECT_EQ(end_offset(topic, kCommitted), 4);
}

TEST(Transactions, AFencedProducerCannotCommit) {
  const auto topic = new_topic("fenced-commit");
  TransactionalProducer fenced(topic);
  ASSERT_EQ(fenced.init(), kOk);
  fenced.begin_with(topic, "fenced");
  TransactionalProducer successor(topic);
  ASSERT_EQ(successor.init(), kOk);
  successor.begin_with(topic, "kept");
  EXPECT_EQ(fenced.commit(), RdKafka::ERR__FENCED);
  EXPECT_EQ(fenced.fatal_error(), RdKafka::ERR__FENCED);
  EXPECT_EQ(end_offset(topic, kCommitted), 2) << "the transaction of the successor is still open";
  ASSERT_EQ(successor.commit(), kOk);
  EXPECT_THAT(visible(topic, kCommitted, 1), ElementsAre("kept@2"));
}

TEST(Transactions, AFencedProducerCannotWrite) {
  const auto topic = new_topic("fenced-write");
  TransactionalProducer fenced(topic);
  ASSERT_EQ(fenced.init(), kOk);
  fenced.begin_with(topic, "fenced");
  TransactionalProducer successor(topic);
  ASSERT_EQ(successor.init(), kOk);
  EXPECT_NE(fenced.send(topic, "late"), kOk);
  EXPECT_EQ(fenced.fatal_error(), RdKafka::ERR__FENCED);
  EXPECT_THAT(visible(topic, kUncommitted, 1), ElementsAre("fenced@0"));
  EXPECT_EQ(end_offset(topic, kCommitted), 2);
}

TEST(Transactions, TheCoordinatorAbortsATransactionAfterItsTimeout) {
  const auto topic = new_topic("timed-out");
  TransactionalProducer slow(topic, {{"transaction.timeout.ms", "5000"}, {"message.timeout.ms", "0"}});
  ASSERT_EQ(slow.init(), kOk);
  slow.begin_with(topic, "expired");
  send_without_transaction(topic, "after");
  TestConsumer consumer{{{"isolation.level", kCommitted}}};
  consumer.assign(topic, 1, RdKafka::Topic::OFFSET_BEGINNING);
  const auto records = consumer.read(1);  // Blocks until the abort.
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records[0].value, "after");
  EXPECT_EQ(slow.commit(), RdKafka::ERR__FENCED);

  TransactionalProducer successor(topic);
  ASSERT_EQ(successor.init(), kOk);
  successor.begin_with(topic, "kept");
  ASSERT_EQ(successor.commit(), kOk);
  EXPECT_THAT(texts_of(consumer.read(1)), ElementsAre("kept@3"));
}

TEST(Transactions, ATimeoutAboveTheMaximumIsRefused) {
  TransactionalProducer producer("long-timeout", {{"transaction.timeout.ms", "900001"}});
  EXPECT_EQ(producer.init(), RdKafka::ERR_INVALID_TRANSACTION_TIMEOUT);
}

TEST(TransactionalOffsets, ArePendingUntilTheCommit) {
  const auto topic = new_topic("offsets-committed");
  TestConsumer consumer{{{"group.id", topic}, {"isolation.level", kCommitted}}};
  TransactionalProducer producer(topic);
  ASSERT_EQ(producer.init(), kOk);
  producer.begin_with(topic, "output");
  ASSERT_EQ(producer.send_offset(consumer, topic, 7), kOk);
  EXPECT_THAT(group_offsets(topic, topic, 1), IsEmpty());
  ASSERT_EQ(producer.commit(), kOk);
  EXPECT_EQ(committed_offset(consumer, topic), 7);
  EXPECT_THAT(group_offsets(topic, topic, 1), ElementsAre(Pair(0, 7)));
}

TEST(TransactionalOffsets, AreDroppedByAnAbortAndByFencing) {
  const auto topic = new_topic("offsets-dropped");
  TestConsumer consumer{{{"group.id", topic}, {"isolation.level", kCommitted}}};
  TransactionalProducer producer(topic);
  ASSERT_EQ(producer.init(), kOk);
  producer.begin_with(topic, "committed");
  ASSERT_EQ(producer.send_offset(consumer, topic, 1), kOk);
  ASSERT_EQ(producer.commit(), kOk);

  producer.begin_with(topic, "aborted");
  ASSERT_EQ(producer.send_offset(consumer, topic, 2), kOk);
  ASSERT_EQ(producer.abort(), kOk);
  EXPECT_EQ(committed_offset(consumer, topic), 1);

  producer.begin_with(topic, "fenced");
  ASSERT_EQ(producer.send_offset(consumer, topic, 3), kOk);
  TransactionalProducer successor(topic);
  ASSERT_EQ(successor.init(), kOk);
  EXPECT_EQ(producer.send_offset(consumer, topic, 4), RdKafka::ERR__FENCED);
  EXPECT_EQ(committed_offset(consumer, topic), 1);
}

TEST(TransactionalOffsets, TheNextMemberOfAGroupContinuesAtThem) {
  const auto input = new_topic("copied-from");
  const auto output = new_topic("copied-to");
  for (const char* value : {"a", "b"}) send_without_transaction(input, value);
  TransactionalProducer producer(input);
  ASSERT_EQ(producer.init(), kOk);
  for (const bool commits : {true, false, true}) {
    TestConsumer member{{{"group.id", input}, {"auto.offset.reset", "earliest"}}};
    ASSERT_EQ(member.handle().subscribe({input}), kOk);
    const Record record = member.read(1).at(0);
    producer.begin_with(output, record.value.value_or(""));
    ASSERT_EQ(producer.send_offset(member, input, record.offset + 1), kOk);
    ASSERT_EQ(commits ? producer.commit() : producer.abort(), kOk);
  }
  EXPECT_THAT(visible(output, kCommitted, 2), ElementsAre("a@0", "b@4"));
}

}  // namespace
}  // namespace muir::compat
