// The APIs of transactions at every version.  Each test has its own topic, group and transactional id.
#include <ctime>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "compat-tests/clients/every_version.h"
#include "compat-tests/clients/raw_transaction.h"
#include "wire/record/batch_builder.h"
#include "wire/schema/describe_producers_request.h"
#include "wire/schema/describe_producers_response.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"
#include "wire/schema/list_transactions_request.h"
#include "wire/schema/list_transactions_response.h"
#include "wire/schema/offset_fetch_request.h"
#include "wire/schema/offset_fetch_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"
#include "wire/schema/txn_offset_commit_request.h"
#include "wire/schema/txn_offset_commit_response.h"
#include "wire/schema/write_txn_markers_request.h"
#include "wire/schema/write_txn_markers_response.h"

namespace muir::compat {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Not;

constexpr ErrorCode kOk = ErrorCode::NONE;
constexpr std::int8_t kReadCommitted = 1;

// Returns the error for an old epoch.  Versions before `fenced_since` do not know PRODUCER_FENCED (KIP-588).
ErrorCode fenced_error(std::int16_t version, std::int16_t fenced_since) {
  return version < fenced_since ? ErrorCode::INVALID_PRODUCER_EPOCH : ErrorCode::PRODUCER_FENCED;
}

std::string new_name() {
  static int count = 0;
  return "transactions-" + std::to_string(::getpid()) + "-" + std::to_string(++count);
}

struct EveryTransactionVersion : EveryVersion {
  void SetUp() override {
    EveryVersion::SetUp();
    topic_id = create_topic(topic);
    // The broker can list a topic before it leads its partition.
    for (int tries = 0; tries < 600 && stable_offset() != 0; ++tries) ::usleep(50'000);
    ASSERT_EQ(transaction.find_coordinator(RawTransaction::kGroupKey, group), kOk);
    ASSERT_EQ(transaction.init(), kOk);
  }

  // Calls `check(version)` for each version, with a new epoch and no open transaction.
  template <class Request, class F>
  void for_each_version_in_new_epoch(F check) {
    for_each_version<Request>([&](std::int16_t version) {
      SCOPED_TRACE("version " + std::to_string(version));
      ASSERT_EQ(transaction.init(), kOk);
      check(version);
    });
  }

  // Returns the transaction as its current producer knows it, and fences that producer.
  RawTransaction fence() {
    RawTransaction fenced = transaction;
    EXPECT_EQ(transaction.init(), kOk);
    return fenced;
  }

  // Writes the first record of the current epoch, and sets `written` to its offset.
  ErrorCode produce(std::int16_t version = 11) {
    wire::BatchBuilder builder({.producer_id = ProducerId{transaction.producer_id},
                                .producer_epoch = transaction.epoch,
                                .base_sequence = 0,
                                .is_transactional = true});
    EXPECT_TRUE(builder.append({.timestamp = std::time(nullptr) * 1000, .value = as_bytes("hello")}));
    const OwnedBytes batch = *builder.build();
    wire::ProduceRequest request;
    request.transactional_id = transaction.id;
    request.acks = -1;
    request.timeout_ms = 10'000;
    auto& data = request.topic_data.emplace_back();
    data.name = topic;
    data.topic_id = topic_id;
    data.partition_data.emplace_back().records = wire::Records::of(batch);
    return with_retries([&] {
      wire::ProduceResponse response;
      connection.exchange(version, request, response);
      written = response.responses.at(0).partition_responses.at(0).base_offset;
      return response.responses.at(0).partition_responses.at(0).error_code;
    });
  }

  void begin_with_record() {
    EXPECT_EQ(transaction.add_partition(topic), kOk);
    EXPECT_EQ(produce(), kOk);
  }

  // Returns the last stable offset, or -1.
  std::int64_t stable_offset(std::int16_t version = 7) {
    wire::ListOffsetsRequest request;
    request.replica_id = -1;
    request.isolation_level = kReadCommitted;
    request.topics.emplace_back().name = topic;
    request.topics.back().partitions.emplace_back().timestamp = -1;
    wire::ListOffsetsResponse response;
    connection.exchange(version, request, response);
    return response.topics.at(0).partitions.at(0).offset;
  }

  // Reads from `written` with read_committed.
  auto fetch(std::int16_t version = 12) {
    wire::FetchRequest request;
    request.isolation_level = kReadCommitted;
    auto& of_topic = request.topics.emplace_back();
    of_topic.topic = topic;
    of_topic.topic_id = topic_id;
    auto& partition = of_topic.partitions.emplace_back();
    partition.fetch_offset = written;
    partition.partition_max_bytes = 1 << 20;
    wire::FetchResponse response;
    connection.exchange(version, request, response);
    EXPECT_EQ(response.responses.at(0).partitions.at(0).error_code, kOk);
    return response.responses.at(0).partitions.at(0);
  }

  // Expects that the record at `written` is followed by a marker with this result.
  void expect_ended(bool is_committed, std::int16_t fetch_version = 12) {
    const auto fetched = fetch(fetch_version);
    EXPECT_EQ(fetched.last_stable_offset, written + 2);
    EXPECT_FALSE(fetched.records.bytes.empty());
    ASSERT_TRUE(fetched.aborted_transactions.has_value());
    ASSERT_EQ(fetched.aborted_transactions->size(), is_committed ? 0u : 1u);
    if (is_committed) return;
    EXPECT_EQ(fetched.aborted_transactions->at(0).producer_id, transaction.producer_id);
    EXPECT_EQ(fetched.aborted_transactions->at(0).first_offset, written);
  }

  ErrorCode commit_offset(const RawTransaction& sender, std::int16_t version, std::int64_t offset) {
    auto request = sender.identified<wire::TxnOffsetCommitRequest>();
    request.group_id = group;
    auto& of_topic = request.topics.emplace_back();
    of_topic.name = topic;
    of_topic.topic_id = topic_id;
    of_topic.partitions.emplace_back().committed_offset = offset;
    return with_retries([&] {
      wire::TxnOffsetCommitResponse response;
      connection.exchange(version, request, response);
      EXPECT_EQ(response.topics.at(0).name, version < 6 ? topic : "");
      EXPECT_EQ(response.topics.at(0).topic_id, version < 6 ? Uuid{} : topic_id);
      return response.topics.at(0).partitions.at(0).error_code;
    });
  }

  auto fetch_offset(bool require_stable) {
    wire::OffsetFetchRequest request;
    request.group_id = group;
    request.require_stable = require_stable;
    request.topics->push_back({.name = topic, .partition_indexes = {0}});
    wire::OffsetFetchResponse response;
    connection.exchange(7, request, response);
    return response.topics.at(0).partitions.at(0);
  }

  auto describe_producer(std::int16_t version = 0) {
    wire::DescribeProducersRequest request;
    request.topics.push_back({.name = topic, .partition_indexes = {0}});
    wire::DescribeProducersResponse response;
    connection.exchange(version, request, response);
    EXPECT_EQ(response.topics.at(0).partitions.at(0).active_producers.size(), 1u);
    return response.topics.at(0).partitions.at(0).active_producers.at(0);
  }

  ErrorCode write_marker(std::int16_t version, std::int16_t epoch, bool commits) {
    wire::WriteTxnMarkersRequest request;
    auto& marker = request.markers.emplace_back();
    marker.producer_id = transaction.producer_id;
    marker.producer_epoch = epoch;
    marker.transaction_result = commits;
    marker.coordinator_epoch = std::max(describe_producer().coordinator_epoch, 0);
    marker.transaction_version = 1;
    marker.topics.push_back({.name = topic, .partition_indexes = {0}});
    wire::WriteTxnMarkersResponse response;
    connection.exchange(version, request, response);
    EXPECT_EQ(response.markers.at(0).producer_id, transaction.producer_id);
    EXPECT_EQ(response.markers.at(0).topics.at(0).name, topic);
    return response.markers.at(0).topics.at(0).partitions.at(0).error_code;
  }

  // Returns the transactional ids that pass the filters.
  std::vector<std::string> list(std::int16_t version, const wire::ListTransactionsRequest& request) {
    wire::ListTransactionsResponse response;
    EXPECT_EQ(with_retries([&] { return connection.exchange(version, request, response), response.error_code; }), kOk);
    std::vector<std::string> ids;
    ids.reserve(response.transaction_states.size());
    for (const auto& listed : response.transaction_states) ids.emplace_back(listed.transactional_id);
    return ids;
  }

  const std::string topic = new_name();
  const std::string group = topic + "-group";
  RawTransaction transaction{connection, topic + "-id"};
  std::int64_t written = -1;
};

TEST_F(EveryTransactionVersion, FindCoordinator) {
  for_each_version<wire::FindCoordinatorRequest>([&](std::int16_t version) {
    if (version == 0) return;  // It finds only groups.
    EXPECT_EQ(transaction.find_coordinator(RawTransaction::kTransactionKey, transaction.id, version), kOk) << version;
  });
}

TEST_F(EveryTransactionVersion, InitProducerId) {
  for_each_version_in_new_epoch<wire::InitProducerIdRequest>([&](std::int16_t version) {
    RawTransaction before = transaction;
    ASSERT_EQ(transaction.init(version), kOk);
    EXPECT_EQ(transaction.producer_id, before.producer_id);
    EXPECT_EQ(transaction.epoch, before.epoch + 1);
    if (version < 3) return;
    ASSERT_EQ(transaction.init(version, true), kOk);
    EXPECT_EQ(transaction.epoch, before.epoch + 2);
    EXPECT_EQ(before.init(version, true), fenced_error(version, 4));
  });
}

TEST_F(EveryTransactionVersion, AddPartitionsToTxn) {
  for_each_version_in_new_epoch<wire::AddPartitionsToTxnRequest>([&](std::int16_t version) {
    EXPECT_EQ(fence().add_partition(topic, version), fenced_error(version, 2));
    EXPECT_EQ(transaction.add_partition("no-such-topic", version), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    if (version >= 4) {
      EXPECT_EQ(transaction.add_partition(topic, version, true), ErrorCode::TRANSACTION_ABORTABLE);
    }
    ASSERT_EQ(transaction.add_partition(topic, version), kOk);
    if (version >= 4) {
      EXPECT_EQ(transaction.add_partition(topic, version, true), kOk);
    }
    EXPECT_EQ(transaction.describe().topics.at(0).topic, topic);
    EXPECT_EQ(produce(), kOk);
  });
}

// Since version 12 a Produce adds its partition to the transaction (KIP-890).
TEST_F(EveryTransactionVersion, Produce) {
  for_each_version_in_new_epoch<wire::ProduceRequest>([&](std::int16_t version) {
    if (version < 12) {
      EXPECT_EQ(produce(version), version < 11 ? ErrorCode::INVALID_TXN_STATE : ErrorCode::TRANSACTION_ABORTABLE);
      ASSERT_EQ(transaction.add_partition(topic), kOk);
    }
    ASSERT_EQ(produce(version), kOk);
    ASSERT_EQ(transaction.end(true, version < 12 ? 4 : 5), kOk);
    EXPECT_EQ(transaction.describe().transaction_state, "CompleteCommit");
    expect_ended(true);
  });
}

TEST_F(EveryTransactionVersion, EndTxn) {
  for (const bool commits : {true, false}) {
    for_each_version_in_new_epoch<wire::EndTxnRequest>([&](std::int16_t version) {
      RawTransaction fenced = fence();
      begin_with_record();
      EXPECT_EQ(fenced.end(commits, version), fenced_error(version, 2));
      RawTransaction before = transaction;
      ASSERT_EQ(transaction.end(commits, version), kOk);
      EXPECT_EQ(transaction.producer_id, before.producer_id);
      EXPECT_EQ(transaction.epoch, before.epoch + (version >= 5 ? 1 : 0));
      EXPECT_EQ(transaction.describe().transaction_state, commits ? "CompleteCommit" : "CompleteAbort");
      EXPECT_EQ(before.end(!commits, version), ErrorCode::INVALID_TXN_STATE);
      EXPECT_EQ(before.end(commits, version), kOk) << "a retry";
      EXPECT_EQ(before.epoch, transaction.epoch);
      expect_ended(commits);
    });
  }
}

TEST_F(EveryTransactionVersion, ReadCommitted) {
  for_each_version_in_new_epoch<wire::FetchRequest>([&](std::int16_t version) {
    begin_with_record();
    const auto open = fetch(version);
    EXPECT_EQ(open.high_watermark, written + 1);
    EXPECT_EQ(open.last_stable_offset, written);
    EXPECT_TRUE(open.records.bytes.empty());
    ASSERT_EQ(transaction.end(false), kOk);
    EXPECT_EQ(transaction.describe().transaction_state, "CompleteAbort");
    expect_ended(false, version);
  });
  for_each_version_in_new_epoch<wire::ListOffsetsRequest>([&](std::int16_t version) {
    if (version < 2) return;  // It has no isolation level.
    begin_with_record();
    EXPECT_EQ(stable_offset(version), written);
  });
}

// The markers are written without the coordinator, as by `kafka-transactions abort`.
TEST_F(EveryTransactionVersion, WriteTxnMarkers) {
  for (const bool commits : {true, false}) {
    for_each_version_in_new_epoch<wire::WriteTxnMarkersRequest>([&](std::int16_t version) {
      begin_with_record();
      const auto older = static_cast<std::int16_t>(transaction.epoch - 1);
      EXPECT_EQ(write_marker(version, older, commits), ErrorCode::INVALID_PRODUCER_EPOCH);
      EXPECT_EQ(stable_offset(), written);
      EXPECT_EQ(write_marker(version, transaction.epoch, commits), kOk);
      expect_ended(commits);
    });
  }
}

TEST_F(EveryTransactionVersion, AddOffsetsToTxn) {
  for_each_version_in_new_epoch<wire::AddOffsetsToTxnRequest>([&](std::int16_t version) {
    EXPECT_EQ(fence().add_offsets(group, version), fenced_error(version, 2));
    ASSERT_EQ(transaction.add_offsets(group, version), kOk);
    EXPECT_EQ(commit_offset(transaction, 3, 100 + version), kOk);
    ASSERT_EQ(transaction.end(true), kOk);
    EXPECT_EQ(transaction.describe().transaction_state, "CompleteCommit");
    EXPECT_EQ(fetch_offset(true).committed_offset, 100 + version);
  });
}

// Since version 5 it adds the partition of the group to the transaction (KIP-890).
TEST_F(EveryTransactionVersion, TxnOffsetCommit) {
  std::int64_t committed = -1;
  std::int64_t sent = 100;
  for (const bool commits : {true, false}) {
    for_each_version_in_new_epoch<wire::TxnOffsetCommitRequest>([&](std::int16_t version) {
      EXPECT_EQ(commit_offset(fence(), version, 1), ErrorCode::INVALID_PRODUCER_EPOCH);
      if (version < 5) {
        EXPECT_EQ(commit_offset(transaction, version, 2),
                  version < 4 ? ErrorCode::INVALID_TXN_STATE : ErrorCode::TRANSACTION_ABORTABLE);
        ASSERT_EQ(transaction.add_offsets(group), kOk);
      }
      ASSERT_EQ(commit_offset(transaction, version, ++sent), kOk);
      EXPECT_EQ(fetch_offset(true).error_code, ErrorCode::UNSTABLE_OFFSET_COMMIT);
      EXPECT_EQ(fetch_offset(false).committed_offset, committed);
      ASSERT_EQ(transaction.end(commits, version < 5 ? 4 : 5), kOk);
      if (commits) committed = sent;
      EXPECT_EQ(with_retries([&] { return fetch_offset(true).error_code; }), kOk);
      EXPECT_EQ(fetch_offset(true).committed_offset, committed);
    });
  }
}

TEST_F(EveryTransactionVersion, DescribeTransactions) {
  for_each_version_in_new_epoch<wire::DescribeTransactionsRequest>([&](std::int16_t version) {
    EXPECT_EQ(transaction.describe(version).transaction_state, "Empty");
    begin_with_record();
    const auto found = transaction.describe(version);
    EXPECT_EQ(found.error_code, kOk);
    EXPECT_EQ(found.transactional_id, transaction.id);
    EXPECT_EQ(found.transaction_state, "Ongoing");
    EXPECT_EQ(found.transaction_timeout_ms, RawTransaction::kTimeoutMs);
    EXPECT_GT(found.transaction_start_time_ms, 0);
    EXPECT_EQ(found.producer_id, transaction.producer_id);
    EXPECT_EQ(found.producer_epoch, transaction.epoch);
    ASSERT_EQ(found.topics.size(), 1u);
    EXPECT_EQ(found.topics[0].topic, topic);
    EXPECT_THAT(found.topics[0].partitions, ElementsAre(0));

    const auto unknown = RawTransaction(connection, "no-such-id").describe(version);
    EXPECT_EQ(unknown.error_code, ErrorCode::TRANSACTIONAL_ID_NOT_FOUND);
    EXPECT_EQ(unknown.transactional_id, "no-such-id");
  });
}

TEST_F(EveryTransactionVersion, DescribeProducers) {
  for_each_version_in_new_epoch<wire::DescribeProducersRequest>([&](std::int16_t version) {
    begin_with_record();
    const auto producer = describe_producer(version);
    EXPECT_EQ(producer.producer_id, transaction.producer_id);
    EXPECT_EQ(producer.producer_epoch, transaction.epoch);
    EXPECT_EQ(producer.current_txn_start_offset, written);
    ASSERT_EQ(transaction.end(true), kOk);
    EXPECT_EQ(transaction.describe().transaction_state, "CompleteCommit");
    EXPECT_EQ(describe_producer(version).current_txn_start_offset, -1);
  });
}

TEST_F(EveryTransactionVersion, ListTransactions) {
  begin_with_record();
  for_each_version<wire::ListTransactionsRequest>([&](std::int16_t version) {
    SCOPED_TRACE("version " + std::to_string(version));
    EXPECT_THAT(list(version, {}), Contains(transaction.id));
    EXPECT_THAT(list(version, {.state_filters = {"Empty"}}), Not(Contains(transaction.id)));

    wire::ListTransactionsResponse response;
    const wire::ListTransactionsRequest request{.state_filters = {"Ongoing", "NoSuchState"},
                                                .producer_id_filters = {transaction.producer_id}};
    connection.exchange(version, request, response);
    EXPECT_THAT(response.unknown_state_filters, ElementsAre("NoSuchState"));
    ASSERT_EQ(response.transaction_states.size(), 1u);
    EXPECT_EQ(response.transaction_states[0].transactional_id, transaction.id);
    EXPECT_EQ(response.transaction_states[0].producer_id, transaction.producer_id);
    EXPECT_EQ(response.transaction_states[0].transaction_state, "Ongoing");
    if (version < 1) return;
    EXPECT_THAT(list(version, {.duration_filter = 86'400'000}), Not(Contains(transaction.id)));
    if (version < 2) return;
    // The pattern has to match the whole id, as the client knows it.
    EXPECT_THAT(list(version, {.transactional_id_pattern = "^" + topic + "-i."}), ElementsAre(transaction.id));
    EXPECT_THAT(list(version, {.transactional_id_pattern = topic}), IsEmpty());
    EXPECT_THAT(list(version, {.transactional_id_pattern = ".+" + transaction.id}), IsEmpty());
    connection.exchange(version, wire::ListTransactionsRequest{.transactional_id_pattern = "("}, response);
    EXPECT_EQ(response.error_code, ErrorCode::INVALID_REGULAR_EXPRESSION);
  });
}

}  // namespace
}  // namespace muir::compat
