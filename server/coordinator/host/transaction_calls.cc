#include "server/coordinator/host/transaction_calls.h"

#include <map>

#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "wire/schema/add_partitions_to_txn_request.h"
#include "wire/schema/add_partitions_to_txn_response.h"
#include "wire/schema/write_txn_markers_request.h"
#include "wire/schema/write_txn_markers_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

void set_all(PartitionErrors& errors, ErrorCode to) {
  for (auto& [partition, error] : errors) error = to;
}

// Ignores partitions that the request did not name.
void set_one(PartitionErrors& errors, std::string_view topic, std::int32_t index, ErrorCode to) {
  const auto found = errors.find({std::string(topic), index});
  if (found != errors.end()) found->second = to;
}

template <class Topic>
void list_by_topic(const PartitionErrors& errors, std::vector<Topic>& topics,
                   std::vector<std::int32_t> Topic::* indexes) {
  for (const auto& [partition, error] : errors) {
    if (topics.empty() || topics.back().name != partition.topic) topics.emplace_back().name = partition.topic;
    (topics.back().*indexes).push_back(partition.index);
  }
}

// Returns the calls by their keys.  Each has failed until the response says otherwise.
template <class Call>
auto await_results(const std::vector<Call*>& calls) {
  std::map<decltype(calls.front()->key()), Call*> by_key;
  for (Call* const call : calls) {
    call->fail();
    by_key.emplace(call->key(), call);
  }
  return by_key;
}

wire::WriteTxnMarkersRequest request_for(const std::vector<MarkerCall*>& calls) {
  wire::WriteTxnMarkersRequest request;
  for (const MarkerCall* const call : calls) {
    auto& marker = request.markers.emplace_back();
    marker.producer_id = call->marker.producer.id.value;
    marker.producer_epoch = call->marker.producer.epoch;
    marker.transaction_result = call->marker.is_commit;
    marker.coordinator_epoch = call->marker.coordinator_epoch.value;
    marker.transaction_version = static_cast<std::int8_t>(call->marker.version);
    if (!call->marker.tenant_prefix.empty())
      marker.unknown_tagged_fields.add(kMarkerTenantTag, as_bytes(call->marker.tenant_prefix));
    list_by_topic(call->errors, marker.topics,
                  &wire::WriteTxnMarkersRequest::WritableTxnMarkerTopic::partition_indexes);
  }
  return request;
}

wire::AddPartitionsToTxnRequest request_for(const std::vector<VerificationCall*>& calls) {
  wire::AddPartitionsToTxnRequest request;
  for (const VerificationCall* const call : calls) {
    auto& transaction = request.transactions.emplace_back();
    transaction.transactional_id = call->who.transactional_id;
    transaction.producer_id = call->who.producer.id.value;
    transaction.producer_epoch = call->who.producer.epoch;
    transaction.verify_only = call->who.version != TransactionVersion::v2;
    list_by_topic(call->errors, transaction.topics,
                  &wire::AddPartitionsToTxnRequest::AddPartitionsToTxnTopic::partitions);
  }
  return request;
}

}  // namespace

void MarkerCall::fail() { set_all(errors, ErrorCode::NETWORK_EXCEPTION); }

Task<bool> MarkerCall::exchange(NodeClient& client, const std::vector<MarkerCall*>& calls,
                                std::chrono::milliseconds timeout) {
  const auto request = request_for(calls);
  const auto response = co_await client.call<wire::WriteTxnMarkersResponse>(request, timeout);
  if (!response) {
    log_failed_call(request.kName, client, response.error().message);
    co_return false;
  }
  const auto by_key = await_results(calls);
  for (const auto& marker : response->message.markers) {
    const auto call = by_key.find(ProducerId{marker.producer_id});
    if (call == by_key.end()) continue;
    for (const auto& topic : marker.topics) {
      for (const auto& partition : topic.partitions)
        set_one(call->second->errors, topic.name, partition.partition_index, partition.error_code);
    }
  }
  co_return true;
}

void VerificationCall::fail() { set_all(errors, ErrorCode::NETWORK_EXCEPTION); }

Task<bool> VerificationCall::exchange(NodeClient& client, const std::vector<VerificationCall*>& calls,
                                      std::chrono::milliseconds timeout) {
  const auto request = request_for(calls);
  const auto response = co_await client.call<wire::AddPartitionsToTxnResponse>(request, timeout);
  if (!response) {
    log_failed_call(request.kName, client, response.error().message);
    co_return false;
  }
  if (ErrorCode error = response->message.error_code; error != ErrorCode::NONE) {
    log_failed_call(request.kName, client, name(error));
    // This broker lacks the permission, not the client.
    if (error == ErrorCode::CLUSTER_AUTHORIZATION_FAILED) error = ErrorCode::INVALID_TXN_STATE;
    for (VerificationCall* const call : calls) set_all(call->errors, error);
    co_return true;
  }
  const auto by_key = await_results(calls);
  for (const auto& transaction : response->message.results_by_transaction) {
    const auto call = by_key.find(transaction.transactional_id);
    if (call == by_key.end()) continue;
    for (const auto& topic : transaction.topic_results) {
      for (const auto& partition : topic.results_by_partition)
        set_one(call->second->errors, topic.name, partition.partition_index, partition.partition_error_code);
    }
  }
  co_return true;
}

void log_failed_call(std::string_view request, const NodeClient& client, std::string_view why) {
  thread_local LogRateLimiter limiter;
  if (!limiter.admits(Shard::current()->clock().now())) return;
  log_warn("Request to another broker failed", field("request", request), field("broker", client.address().to_string()),
           field("error", why), field("not_logged_before", limiter.left_out()));
}

}  // namespace muir::server
