#include "server/client/records/record_sender.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <zlib.h>

#include "wire/record/murmur2.h"
#include "wire/schema/init_producer_id_request.h"
#include "wire/schema/init_producer_id_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::server {
namespace {

using std::chrono::steady_clock;
using wire::ErrorCode;

constexpr std::chrono::seconds kProducerIdMax{120};
constexpr std::chrono::seconds kReplacementMax{15};  // How long the cluster may take to replace a lost leader.
constexpr std::int32_t kRequestTimeoutMs = 30'000;
// An idempotent producer can repeat a batch safely, so it waits less for a partition whose followers are slow.
constexpr std::int32_t kIdempotentTimeoutMs = 3000;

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
  if (const auto checked = topic.check_partition(options.partition.value_or(0)); !checked) return checked.error();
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
  const RetryTimer delivery(std::min<std::chrono::milliseconds>(options_.delivery_timeout, kProducerIdMax), kBackoff);
  const RetryTimer replacement(kReplacementMax), silence(std::chrono::seconds(1));
  for (std::string reported;;) {
    // Any broker has producer ids.  A leader is preferred, because its connection is needed anyway.
    BrokerLinks& links = topic_.links();
    std::string broker = topic_.leader_of(options_.partition.value_or(healthy_partition()));
    if (broker.empty() || links.has_failed_recently(broker)) broker = links.metadata_source();
    const auto response = links.call<wire::InitProducerIdResponse>(broker, request);
    const ClientError error =
        response ? client_error(std::string(name(response->error_code)), response->error_code) : response.error();
    if (response && error.code == ErrorCode::NONE) {
      producer_id_ = ProducerId{response->producer_id};
      producer_epoch_ = response->producer_epoch;
      return {};
    }
    if (error.code == ErrorCode::UNSUPPORTED_VERSION || (response && !is_retriable_for_produce(error.code))) return {};
    const std::string problem = "failed to get a producer id: " + error.message;
    if ((!response && replacement.is_expired()) || !topic_.may_retry() || !delivery.back_off())
      return client_error(problem, error.code);
    if ((!response || silence.is_expired()) && std::exchange(reported, problem) != problem) topic_.report(problem);
    if (!response) static_cast<void>(topic_.refresh());
  }
}

// Returns the partition whose turn it is, or the next one that works, if there is one.
std::int32_t RecordSender::healthy_partition() {
  const auto count = static_cast<std::uint32_t>(topic_.partition_count());
  for (std::uint32_t tried = 0; tried < count; ++tried, ++turn_) {
    const auto index = static_cast<std::int32_t>(turn_ % count);
    const std::string& leader = topic_.leader_of(index);
    if (!leader.empty() && !topic_.has_problem(index) && !topic_.links().has_failed_recently(leader)) break;
  }
  return static_cast<std::int32_t>(turn_ % count);
}

std::int32_t RecordSender::choose_partition(const wire::NewRecord& record) {
  if (options_.partition) return *options_.partition;
  if (record.key && options_.partitioner == Partitioner::murmur2)
    return wire::partition_of_key(*record.key, topic_.partition_count());
  if (!record.key || record.key->empty() || options_.partitioner == Partitioner::ignore_keys)
    return healthy_partition();
  const uLong hash = ::crc32_z(0, reinterpret_cast<const Bytef*>(record.key->data()), record.key->size());
  return static_cast<std::int32_t>(hash % static_cast<uLong>(topic_.partition_count()));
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

ClientResult<> RecordSender::add(const wire::NewRecord& record, std::optional<std::int32_t> partition) {
  const std::int32_t index = partition ? *partition : choose_partition(record);
  if (auto checked = topic_.check_partition(index); !checked) return checked;
  Partition& chosen = open(index);
  wire::BatchBuilder& builder = chosen.builder;
  if (builder.record_count() > 0 && builder.size_bytes() + builder.size_with(record) > batch_bytes_max_) {
    if (auto closed = close_batch(chosen); !closed) return closed;
    if (auto sent = send_until(kQueuedBytesMax); !sent) return sent;
  }
  const auto added = builder.append(record);
  if (!added) return client_error("a record does not fit into a batch: " + added.error().message());
  ++added_;
  return {};
}

ClientResult<> RecordSender::close_batch(Partition& partition) {
  const std::int32_t count = partition.builder.record_count();
  if (count == 0) return {};
  auto batch = partition.builder.build();
  if (!batch) return client_error("cannot build a batch: " + batch.error().message());
  queued_bytes_ += batch->size();
  partition.queue.push_back({std::move(*batch), count});
  partition.next_sequence = wire::increment_sequence(partition.next_sequence, count);
  partition.builder.restart(batch_options(partition.next_sequence));
  return {};
}

ClientResult<> RecordSender::flush() { return send_until(0); }

ClientResult<> RecordSender::send_until(std::size_t queued_bytes_max) {
  for (;; std::this_thread::sleep_for(kBackoff))
    if (auto sent = send(); !sent || queued_bytes_ <= queued_bytes_max) return sent;
}

ClientResult<> RecordSender::send() {
  if (!has_unsent()) return {};
  for (bool has_progress = true; has_progress && has_unsent();) {
    const std::uint64_t before = acknowledged_ + splits_;
    if (auto sent = send_first_batches(); !sent) return sent;
    has_progress = acknowledged_ + splits_ > before;
  }
  ++turn_;
  topic_.recover();
  return topic_.check_problems(options_.delivery_timeout);
}

ClientResult<> RecordSender::send_first_batches() {
  std::vector<std::int32_t> waiting;
  for (auto& [index, partition] : partitions_) {
    if (partition.queue.empty())
      if (auto closed = close_batch(partition); !closed) return closed;
    if (!partition.queue.empty()) waiting.push_back(index);
  }
  for (const auto& [leader, partitions] : topic_.ready(waiting))
    if (auto sent = send_to(leader, partitions); !sent) return sent;
  return {};
}

ClientResult<> RecordSender::send_to(const std::string& leader, const std::vector<std::int32_t>& partitions) {
  const bool is_idempotent = producer_id_ != kNoProducerId;
  wire::ProduceRequest request;
  request.acks = options_.acks;
  request.timeout_ms = is_idempotent ? kIdempotentTimeoutMs : kRequestTimeoutMs;
  auto& topic = request.topic_data.emplace_back();
  topic.name = topic_.topic();
  topic.topic_id = topic_.topic_id();
  for (const std::int32_t index : partitions) {
    auto& data = topic.partition_data.emplace_back();
    data.index = index;
    data.records = wire::Records::of(open(index).queue.front().bytes);
  }
  const Instant began = steady_clock::now();
  const auto response = topic_.links().call<wire::ProduceResponse>(
      leader, request, is_idempotent ? std::chrono::seconds(0) : BrokerClient::kTimeout);
  if (!response) {
    for (const std::int32_t index : partitions) topic_.note_problem(index, response.error(), began);
    return {};
  }
  std::set<std::int32_t> missing(partitions.begin(), partitions.end());
  ClientResult<> outcome;
  for (const auto& of_topic : response->responses) {
    for (const auto& result : of_topic.partition_responses) {
      if (missing.erase(result.index) == 0) continue;
      if (result.error_code == ErrorCode::NONE || result.error_code == ErrorCode::DUPLICATE_SEQUENCE_NUMBER) {
        acknowledge({result.index, result.base_offset});
      } else if (is_retriable_for_produce(result.error_code)) {
        topic_.note_problem(result.index, result.error_code, began);
      } else if ((result.error_code != ErrorCode::MESSAGE_TOO_LARGE &&
                  result.error_code != ErrorCode::RECORD_LIST_TOO_LARGE) ||
                 !split_first_batch(open(result.index))) {
        outcome = client_error(fmt::format("partition {} of topic {} rejected the records: {} {}", result.index,
                                           topic_.topic(), name(result.error_code), result.error_message.value_or("")),
                               result.error_code);
      }
    }
  }
  if (outcome && !missing.empty())
    return client_error(fmt::format("Produce: the response of {} lacks partition {}", leader, *missing.begin()));
  return outcome;
}

// The records keep their sequence numbers.  Returns false for a single record.
bool RecordSender::split_first_batch(Partition& partition) {
  if (partition.queue.front().record_count < 2) return false;
  const Batch whole = std::move(partition.queue.front());
  partition.queue.pop_front();
  const wire::BatchView batch = *wire::BatchView::parse(whole.bytes);
  wire::Decompressor decompressor;
  const ByteView records = *decompressor.read_all(batch.compression(), batch.records(), SIZE_MAX);
  wire::RecordReader reader(batch, records);
  const std::int32_t half = whole.record_count / 2;
  for (const int part : {0, 1}) {
    wire::BatchBuilder builder(
        batch_options(wire::increment_sequence(std::max(batch.base_sequence(), 0), part * half)));
    for (wire::RecordView record; reader.has_next() && (part == 1 || builder.record_count() < half);)
      CHECK(reader.next(record) && builder.copy(record));
    queued_bytes_ += partition.queue.insert(partition.queue.begin() + part, {*builder.build(), builder.record_count()})
                         ->bytes.size();
  }
  queued_bytes_ -= whole.bytes.size();
  batch_bytes_max_ = std::min(batch_bytes_max_, records.size() / 2);
  ++splits_;
  return true;
}

void RecordSender::acknowledge(Position position) {
  std::deque<Batch>& queue = open(position.partition).queue;
  acknowledged_ += static_cast<std::uint64_t>(queue.front().record_count);
  queued_bytes_ -= queue.front().bytes.size();
  queue.pop_front();
  topic_.note_success(position.partition);
  last_batch_ = position;
}

}  // namespace muir::server
