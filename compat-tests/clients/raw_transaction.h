#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "compat-tests/clients/every_version.h"
#include "wire/schema/add_offsets_to_txn_request.h"
#include "wire/schema/add_offsets_to_txn_response.h"
#include "wire/schema/add_partitions_to_txn_request.h"
#include "wire/schema/add_partitions_to_txn_response.h"
#include "wire/schema/describe_transactions_request.h"
#include "wire/schema/describe_transactions_response.h"
#include "wire/schema/end_txn_request.h"
#include "wire/schema/end_txn_response.h"
#include "wire/schema/find_coordinator_request.h"
#include "wire/schema/find_coordinator_response.h"
#include "wire/schema/init_producer_id_request.h"
#include "wire/schema/init_producer_id_response.h"

namespace muir::compat {

// Calls `send` again while it returns an error that clients retry, for about 30 s.  Returns its last result.
template <class F>
ErrorCode with_retries(F send) {
  for (int tries = 1;; ++tries, ::usleep(10'000)) {
    const ErrorCode error = send();
    const bool is_retriable = error == ErrorCode::CONCURRENT_TRANSACTIONS || error == ErrorCode::NOT_COORDINATOR ||
                              error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS ||
                              error == ErrorCode::COORDINATOR_NOT_AVAILABLE ||
                              error == ErrorCode::UNSTABLE_OFFSET_COMMIT;
    if (!is_retriable || tries == 3'000) return error;
  }
}

// The requests of one transactional id to its coordinator.  Each is sent with_retries().  The default versions are
// those of transaction version 1.
struct RawTransaction {
  static constexpr std::int32_t kTimeoutMs = 60'000;
  static constexpr std::int8_t kGroupKey = 0;
  static constexpr std::int8_t kTransactionKey = 1;

  RawTransaction(RawConnection& connection, std::string id) : connection(connection), id(std::move(id)) {}

  // Also makes the broker create the coordinator's topic.
  ErrorCode find_coordinator(std::int8_t key_type, std::string_view key, std::int16_t version = 4) {
    wire::FindCoordinatorRequest request;
    request.key_type = key_type;
    if (version < 4) request.key = key;
    if (version >= 4) request.coordinator_keys.push_back(key);
    return with_retries([&] {
      wire::FindCoordinatorResponse response;
      connection.exchange(version, request, response);
      if (version < 4) return response.error_code;
      EXPECT_EQ(response.coordinators.at(0).key, key);
      return response.coordinators.at(0).error_code;
    });
  }

  // With `names_epoch` the request has the current producer id and epoch (KIP-360).
  ErrorCode init(std::int16_t version = 4, bool names_epoch = false) {
    EXPECT_EQ(find_coordinator(kTransactionKey, id), ErrorCode::NONE);
    wire::InitProducerIdRequest request;
    request.transactional_id = id;
    request.transaction_timeout_ms = kTimeoutMs;
    if (names_epoch) request.producer_id = producer_id;
    if (names_epoch) request.producer_epoch = epoch;
    wire::InitProducerIdResponse response;
    const ErrorCode error =
        with_retries([&] { return connection.exchange(version, request, response), response.error_code; });
    if (error == ErrorCode::NONE) producer_id = response.producer_id;
    if (error == ErrorCode::NONE) epoch = response.producer_epoch;
    return error;
  }

  // Adds partition 0 of the topic.  Versions 4 and above have the form that brokers send.
  ErrorCode add_partition(std::string_view topic, std::int16_t version = 3, bool verify_only = false) {
    wire::AddPartitionsToTxnRequest request;
    if (version < 4) {
      request.v3_and_below_transactional_id = id;
      request.v3_and_below_producer_id = producer_id;
      request.v3_and_below_producer_epoch = epoch;
      request.v3_and_below_topics.push_back({.name = topic, .partitions = {0}});
    } else {
      auto& transaction = request.transactions.emplace_back(identified<decltype(request.transactions)::value_type>());
      transaction.verify_only = verify_only;
      transaction.topics.push_back({.name = topic, .partitions = {0}});
    }
    return with_retries([&] {
      wire::AddPartitionsToTxnResponse response;
      connection.exchange(version, request, response);
      if (version >= 4) {
        EXPECT_EQ(response.results_by_transaction.at(0).transactional_id, id);
      }
      const auto& topics =
          version < 4 ? response.results_by_topic_v3_and_below : response.results_by_transaction.at(0).topic_results;
      EXPECT_EQ(topics.at(0).name, topic);
      return topics.at(0).results_by_partition.at(0).partition_error_code;
    });
  }

  ErrorCode add_offsets(std::string_view group, std::int16_t version = 3) {
    auto request = identified<wire::AddOffsetsToTxnRequest>();
    request.group_id = group;
    wire::AddOffsetsToTxnResponse response;
    return with_retries([&] { return connection.exchange(version, request, response), response.error_code; });
  }

  // Versions 5 and above change the epoch (KIP-890).
  ErrorCode end(bool commits, std::int16_t version = 3) {
    auto request = identified<wire::EndTxnRequest>();
    request.committed = commits;
    wire::EndTxnResponse response;
    const ErrorCode error =
        with_retries([&] { return connection.exchange(version, request, response), response.error_code; });
    if (error == ErrorCode::NONE && version >= 5) producer_id = response.producer_id;
    if (error == ErrorCode::NONE && version >= 5) epoch = response.producer_epoch;
    return error;
  }

  // Waits until the markers of an ended transaction are written.  The views are valid until the next request.
  auto describe(std::int16_t version = 0) {
    wire::DescribeTransactionsRequest request;
    request.transactional_ids.push_back(id);
    wire::DescribeTransactionsResponse response;
    with_retries([&] {
      response = {};
      connection.exchange(version, request, response);
      const auto& found = response.transaction_states.at(0);
      return found.transaction_state.starts_with("Prepare") ? ErrorCode::CONCURRENT_TRANSACTIONS : found.error_code;
    });
    return response.transaction_states.at(0);
  }

  // Returns a message with the transactional id, the producer id and the epoch.
  template <class Message>
  Message identified() const {
    Message message;
    message.transactional_id = id;
    message.producer_id = producer_id;
    message.producer_epoch = epoch;
    return message;
  }

  RawConnection& connection;
  std::string id;
  std::int64_t producer_id = -1;
  std::int16_t epoch = -1;
};

}  // namespace muir::compat
