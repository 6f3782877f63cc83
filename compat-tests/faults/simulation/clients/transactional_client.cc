#include "compat-tests/faults/simulation/clients/transactional_client.h"

#include <thread>

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "wire/schema/add_offsets_to_txn_request.h"
#include "wire/schema/add_offsets_to_txn_response.h"
#include "wire/schema/add_partitions_to_txn_request.h"
#include "wire/schema/add_partitions_to_txn_response.h"
#include "wire/schema/end_txn_request.h"
#include "wire/schema/end_txn_response.h"
#include "wire/schema/init_producer_id_request.h"
#include "wire/schema/init_producer_id_response.h"
#include "wire/schema/txn_offset_commit_request.h"
#include "wire/schema/txn_offset_commit_response.h"
#include "wire/schema/write_txn_markers_request.h"
#include "wire/schema/write_txn_markers_response.h"

namespace muir::simulation {

bool TransactionalClient::initialize(Duration transaction_timeout, bool names_epoch) {
  const ProducerIdentity named = names_epoch ? producer_ : ProducerIdentity{};
  const wire::InitProducerIdRequest request{
      .transactional_id = id_,
      .transaction_timeout_ms = static_cast<std::int32_t>(transaction_timeout / 1ms),
      .producer_id = named.id,
      .producer_epoch = named.epoch};
  return repeat_at_coordinator("InitProducerId", [&](Connection& coordinator) {
    const auto response =
        coordinator.call<wire::InitProducerIdResponse>(request, version_between(names_epoch ? 3 : 0, 5));
    if (!response) return kResponseMissing;
    if (response->error_code == wire::ErrorCode::NONE) adopt({response->producer_id, response->producer_epoch});
    return response->error_code;
  });
}

std::optional<std::int64_t> TransactionalClient::produce(const PartitionName& partition,
                                                         const std::vector<Record>& records) {
  const std::string name = partition.to_string();
  if (!is_version_2_ && !added_partitions_.contains(name) && !add_partition(partition)) return std::nullopt;
  added_partitions_.insert(name);
  const OwnedBytes batch =
      encode_batch(records, {.producer = producer_, .sequence = sequences_[name], .is_transactional = true});
  sequences_[name] += static_cast<std::int32_t>(records.size());
  const ProduceOptions options{.version = is_version_2_ ? version_between(12, 13) : version_between(3, 11),
                               .transactional_id = id_};
  ProduceResult result;
  const bool is_acknowledged = repeat("Produce to " + name, [&] {
    result = produce_to_leader(client_, partition, batch, options);
    return result.error;
  });
  return is_acknowledged ? std::optional(result.base_offset) : std::nullopt;
}

bool TransactionalClient::commit_offset(const std::string& group, const PartitionName& partition, std::int64_t offset) {
  if (!is_version_2_ && !add_group(group)) return false;
  wire::TxnOffsetCommitRequest request{
      .transactional_id = id_, .group_id = group, .producer_id = producer_.id, .producer_epoch = producer_.epoch};
  request.topics.push_back({.name = partition.topic});
  request.topics.front().partitions.push_back({.partition_index = partition.index, .committed_offset = offset});
  const std::int16_t version = is_version_2_ ? std::int16_t{5} : version_between(0, 4);
  return repeat("TxnOffsetCommit", [&] {
    Connection* const coordinator = client_.coordinator(CoordinatorType::group, group);
    if (coordinator == nullptr) return kRequestNotSent;
    const auto response = coordinator->call<wire::TxnOffsetCommitResponse>(request, version);
    if (!response) return kResponseMissing;
    return sole_result(sole_result(response->topics, "TxnOffsetCommit").partitions, "TxnOffsetCommit").error_code;
  });
}

bool TransactionalClient::end(bool commits) {
  added_partitions_.clear();
  const wire::EndTxnRequest request{
      .transactional_id = id_, .producer_id = producer_.id, .producer_epoch = producer_.epoch, .committed = commits};
  const std::int16_t version = is_version_2_ ? std::int16_t{5} : version_between(0, 4);
  return repeat_at_coordinator("EndTxn", [&](Connection& coordinator) {
    const auto response = coordinator.call<wire::EndTxnResponse>(request, version);
    if (!response) return kResponseMissing;
    if (is_version_2_ && response->error_code == wire::ErrorCode::NONE)
      adopt({response->producer_id, response->producer_epoch});
    return response->error_code;
  });
}

void TransactionalClient::send_late_marker(const PartitionName& partition, bool commits) {
  const auto states = describe_producers(client_, partition);
  if (!states || producer_.epoch == 0) return;
  wire::WriteTxnMarkersRequest request;
  request.markers.push_back({.producer_id = producer_.id,
                             .producer_epoch = static_cast<std::int16_t>(producer_.epoch - 1),
                             .transaction_result = commits});
  auto& marker = request.markers.front();
  marker.topics.push_back({.name = partition.topic, .partition_indexes = {partition.index}});
  for (const auto& state : *states) {
    if (state.producer_id == producer_.id && state.coordinator_epoch > 0)
      marker.coordinator_epoch = state.coordinator_epoch;
  }
  note(fmt::format("Sending a late marker id={} partition={} commits={}", id_, partition.to_string(), commits));
  if (Connection* const leader = client_.leader(partition.topic, partition.index))
    leader->call<wire::WriteTxnMarkersResponse>(request, 1);
}

bool TransactionalClient::add_partition(const PartitionName& partition) {
  wire::AddPartitionsToTxnRequest request{.v3_and_below_transactional_id = id_,
                                          .v3_and_below_producer_id = producer_.id,
                                          .v3_and_below_producer_epoch = producer_.epoch};
  request.v3_and_below_topics.push_back({.name = partition.topic, .partitions = {partition.index}});
  return repeat_at_coordinator("AddPartitionsToTxn", [&](Connection& coordinator) {
    const auto response = coordinator.call<wire::AddPartitionsToTxnResponse>(request, version_between(0, 3));
    if (!response) return kResponseMissing;
    const auto& topic = sole_result(response->results_by_topic_v3_and_below, "AddPartitionsToTxn");
    return sole_result(topic.results_by_partition, "AddPartitionsToTxn").partition_error_code;
  });
}

bool TransactionalClient::add_group(const std::string& group) {
  const wire::AddOffsetsToTxnRequest request{
      .transactional_id = id_, .producer_id = producer_.id, .producer_epoch = producer_.epoch, .group_id = group};
  return repeat_at_coordinator("AddOffsetsToTxn", [&](Connection& coordinator) {
    const auto response = coordinator.call<wire::AddOffsetsToTxnResponse>(request, version_between(0, 4));
    return response ? response->error_code : kResponseMissing;
  });
}

// A simulation is too short to exhaust the epochs or to expire a transactional id, so the producer id stays.
void TransactionalClient::adopt(ProducerIdentity granted) {
  const bool is_new = producer_.id < 0 || (may_lose_state && granted.id != producer_.id);
  if (!is_new && (granted.id != producer_.id || granted.epoch <= producer_.epoch))
    violation("lost producer epoch", fmt::format("{} had producer id {} with epoch {}, and got {} with epoch {}", id_,
                                                 producer_.id, producer_.epoch, granted.id, granted.epoch));
  producer_ = granted;
  sequences_.clear();
  added_partitions_.clear();
}

std::int16_t TransactionalClient::version_between(int low, int high) {
  return static_cast<std::int16_t>(client_.random().between(low, high));
}

// Time-outs, delayed requests, former leaders and former coordinators can cause the allowed errors at any time.
bool TransactionalClient::repeat(std::string_view request, const std::function<wire::ErrorCode()>& attempt) {
  using enum wire::ErrorCode;
  const std::string subject = fmt::format("{} epoch={}", id_, producer_.epoch);
  const auto deadline = std::chrono::steady_clock::now() + 12s;
  for (Duration pause = 20ms; std::chrono::steady_clock::now() < deadline;) {
    const wire::ErrorCode error = attempt();
    if (error == CONCURRENT_TRANSACTIONS && pause < 200ms) {
      std::this_thread::sleep_for(pause);
      pause *= 2;
      continue;
    }
    if (may_lose_state && (error == INVALID_PRODUCER_ID_MAPPING || error == UNKNOWN_PRODUCER_ID)) return false;
    if (check_success(error, request, subject,
                      {CONCURRENT_TRANSACTIONS, PRODUCER_FENCED, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE,
                       TRANSACTION_ABORTABLE, OUT_OF_ORDER_SEQUENCE_NUMBER}))
      return true;
    if (error != CONCURRENT_TRANSACTIONS && !is_caused_by_faults(error)) return false;
    client_.back_off();
  }
  return false;
}

bool TransactionalClient::repeat_at_coordinator(std::string_view request,
                                                const std::function<wire::ErrorCode(Connection&)>& attempt) {
  return repeat(request, [&] {
    Connection* const coordinator = client_.coordinator(CoordinatorType::transaction, id_);
    return coordinator == nullptr ? kRequestNotSent : attempt(*coordinator);
  });
}

}  // namespace muir::simulation
