#include "server/client/records/record_sender.h"

#include <chrono>
#include <set>
#include <thread>

#include <fmt/format.h>

#include "wire/record/murmur2.h"
#include "wire/schema/init_producer_id_request.h"
#include "wire/schema/init_producer_id_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::server {
namespace {

using std::chrono::steady_clock;
using wire::ErrorCode;

constexpr std::size_t kBatchBytes = 512 * 1024;  // Below the default max.message.bytes.
constexpr std::chrono::seconds kDeliveryMax{120};
constexpr std::chrono::seconds kReplacementMax{15};  // How long the cluster may take to replace a lost leader.
constexpr std::chrono::milliseconds kProduceBackoff{100};
constexpr std::int32_t kRequestTimeoutMs = 30'000;
constexpr std::int16_t kAllInSyncReplicas = -1;

// Returns whether another leader, or the same one later, may accept the batch.
bool is_retriable_for_produce(ErrorCode error) {
  switch (error) {
    case ErrorCode::NOT_LEADER_OR_FOLLOWER:
    case ErrorCode::LEADER_NOT_AVAILABLE:
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode::UNKNOWN_TOPIC_ID:
    case ErrorCode::REQUEST_TIMED_OUT:
    case ErrorCode::NOT_ENOUGH_REPLICAS:
    case ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    case ErrorCode::KAFKA_STORAGE_ERROR:
    case ErrorCode::COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode::COORDINATOR_NOT_AVAILABLE:
    case ErrorCode::NOT_COORDINATOR:
      return true;
    default:
      return false;
  }
}

}  // namespace

ClientResult<RecordSender> RecordSender::create(TopicClient topic, Options options) {
  if (options.partition && (*options.partition < 0 || *options.partition >= topic.partition_count())) {
    return client_error(fmt::format("topic {} has no partition {}: it has {} partitions", topic.topic(),
                                    *options.partition, topic.partition_count()));
  }
  RecordSender sender(std::move(topic), options);
  if (!options.is_idempotent) return sender;
  const auto idempotent = sender.become_idempotent();
  if (!idempotent) return idempotent.error();
  return sender;
}

// Continues without a producer id if the client may not have one, as with the ACLs of old clusters.
ClientResult<> RecordSender::become_idempotent() {
  wire::InitProducerIdRequest request;
  request.transactional_id = std::nullopt;
  request.transaction_timeout_ms = kRequestTimeoutMs;
  for (const auto began = steady_clock::now();; std::this_thread::sleep_for(kProduceBackoff)) {
    const auto waited = steady_clock::now() - began;
    const auto broker = topic_.broker(topic_.leader_of(0));
    if (broker && (*broker)->versions().of(wire::ApiKey::INIT_PRODUCER_ID) < 0) return {};
    const auto response = broker ? (*broker)->call<wire::InitProducerIdResponse>(request)
                                 : ClientResult<wire::InitProducerIdResponse>{broker.error()};
    if (!response) {
      if (waited > kReplacementMax || !topic_.may_retry()) return response.error();
      static_cast<void>(topic_.refresh());
    } else if (!is_retriable_for_produce(response->error_code)) {
      if (response->error_code != ErrorCode::NONE) return {};
      producer_id_ = ProducerId{response->producer_id};
      producer_epoch_ = response->producer_epoch;
      return {};
    } else if (waited > kDeliveryMax || !topic_.may_retry()) {
      return client_error("the cluster did not provide a producer id in time");
    }
  }
}

std::int32_t RecordSender::choose_partition(const wire::NewRecord& record) {
  if (options_.partition) return *options_.partition;
  if (record.key) return wire::partition_of_key(*record.key, topic_.partition_count());
  return next_partition_ % topic_.partition_count();
}

wire::BatchOptions RecordSender::batch_options(std::int32_t base_sequence) const {
  wire::BatchOptions options;
  options.compression = options_.compression;
  options.producer_id = producer_id_;
  options.producer_epoch = producer_epoch_;
  if (producer_id_ != kNoProducerId) options.base_sequence = base_sequence;
  return options;
}

RecordSender::Partition& RecordSender::open(std::int32_t partition) {
  const auto found = partitions_.find(partition);
  if (found != partitions_.end()) return found->second;
  return partitions_.emplace(partition, Partition{wire::BatchBuilder(batch_options(0))}).first->second;
}

ClientResult<> RecordSender::add(const wire::NewRecord& record) {
  const std::int32_t index = choose_partition(record);
  if (wire::BatchBuilder& builder = open(index).builder;
      builder.record_count() > 0 && builder.size_bytes() + builder.size_with(record) > kBatchBytes) {
    const auto flushed = flush();
    if (!flushed) return flushed;
  }
  const auto added = open(index).builder.append(record);
  if (!added) return client_error("a record does not fit into a batch: " + added.error().message());
  return {};
}

ClientResult<> RecordSender::build_batches() {
  for (auto& [index, partition] : partitions_) {
    if (partition.builder.record_count() == 0) continue;
    auto batch = partition.builder.build();
    if (!batch) return client_error("cannot build a batch: " + batch.error().message());
    partition.unacknowledged = std::move(*batch);
  }
  return {};
}

ClientResult<> RecordSender::flush() {
  auto built = build_batches();
  if (!built) return built;
  const auto began = steady_clock::now();
  for (;;) {
    const auto sent = send_all();
    if (!sent) return sent.error();
    if (*sent) break;
    const auto waited = std::chrono::floor<std::chrono::seconds>(steady_clock::now() - began);
    if (waited >= kDeliveryMax || !topic_.may_retry())
      return client_error(fmt::format("topic {} accepted no records for {} s", topic_.topic(), waited.count()));
    std::this_thread::sleep_for(kProduceBackoff);
    // If this fails because the cluster is unreachable, the next attempt refreshes again.
    static_cast<void>(topic_.refresh());
  }
  ++next_partition_;
  return {};
}

ClientResult<bool> RecordSender::send_all() {
  std::set<std::string> leaders;
  for (const auto& [index, partition] : partitions_)
    if (!partition.unacknowledged.empty()) leaders.insert(topic_.leader_of(index));
  bool is_complete = true;
  for (const std::string& leader : leaders) {
    const auto sent = send_to(leader);
    if (!sent) return sent.error();
    is_complete &= *sent;
  }
  return is_complete;
}

ClientResult<bool> RecordSender::send_to(const std::string& leader) {
  const auto broker = topic_.broker(leader);
  if (!broker) return false;
  wire::ProduceRequest request;
  request.acks = kAllInSyncReplicas;
  request.timeout_ms = kRequestTimeoutMs;
  auto& topic = request.topic_data.emplace_back();
  topic.name = topic_.topic();
  topic.topic_id = topic_.topic_id();
  for (const auto& [index, partition] : partitions_) {
    if (partition.unacknowledged.empty() || topic_.leader_of(index) != leader) continue;
    auto& data = topic.partition_data.emplace_back();
    data.index = index;
    data.records = wire::Records::of(partition.unacknowledged);
  }
  const auto response = (*broker)->call<wire::ProduceResponse>(request);
  if (!response) return false;
  bool is_complete = true;
  for (const auto& of_topic : response->responses) {
    for (const auto& result : of_topic.partition_responses) {
      if (result.error_code == ErrorCode::NONE || result.error_code == ErrorCode::DUPLICATE_SEQUENCE_NUMBER) {
        const auto found = partitions_.find(result.index);
        if (found != partitions_.end()) acknowledge(found->second);
        last_batch_ = {result.index, result.base_offset};
      } else if (is_retriable_for_produce(result.error_code)) {
        is_complete = false;
      } else {
        return client_error(fmt::format("partition {} of topic {} rejected the records: {} {}", result.index,
                                        topic_.topic(), name(result.error_code), result.error_message.value_or("")),
                            result.error_code);
      }
    }
  }
  return is_complete;
}

void RecordSender::acknowledge(Partition& partition) {
  const std::int32_t count = partition.builder.record_count();
  acknowledged_ += static_cast<std::uint64_t>(count);
  partition.next_sequence = wire::increment_sequence(partition.next_sequence, count);
  partition.unacknowledged.clear();
  partition.builder.restart(batch_options(partition.next_sequence));
}

}  // namespace muir::server
