#include "compat-tests/bench/transaction_load/transaction_lane.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/cli/bench/payload.h"
#include "server/transport/request_frame.h"
#include "wire/codec/reader.h"
#include "wire/schema/end_txn_request.h"
#include "wire/schema/end_txn_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::compat {
namespace {

using server::client_error;
using server::ClientResult;
using server::LaneProgress;
using wire::ErrorCode;

// The defaults of the Java client: request.timeout.ms, retry.backoff.ms and retry.backoff.max.ms.
constexpr std::int32_t kRequestTimeoutMs = 30'000;
constexpr std::chrono::milliseconds kBackoff{100};
constexpr std::chrono::milliseconds kBackoffMax{1'000};

}  // namespace

TransactionLane::TransactionLane(std::int32_t index, std::string transactional_id, server::ProducerIdentity producer,
                                 const server::TargetTopic& topic, const server::ApiVersionTable& versions)
    : transactional_id_(std::move(transactional_id)),
      topic_(topic),
      produce_version_(versions.of(wire::ApiKey::PRODUCE)),
      end_txn_version_(versions.of(wire::ApiKey::END_TXN)),
      producer_(producer),
      value_(server::make_payload(kValueBytes, 0.5, static_cast<std::uint64_t>(index))),
      jitter_(static_cast<std::uint32_t>(index) + 1) {
  store_big_endian(value_.data(), index);
}

ByteView TransactionLane::next_request(std::int32_t correlation_id) {
  if (retry_at_ && system_clock().now() < *retry_at_) return {};
  retry_at_.reset();
  if (!is_in_transaction() && is_draining_) return {};
  if (!is_in_transaction()) begin_transaction();
  writer_.clear();
  CHECK(server::begin_request_frame(writer_, api_key(), version(), correlation_id, transactional_id_));
  unwritten_.empty() ? encode_end_txn() : encode_produce();
  server::finish_request_frame(writer_);
  return writer_.bytes();
}

void TransactionLane::begin_transaction() {
  began_at_ = system_clock().now();
  produce_backoff_ = kBackoff;
  for (const auto& partition : topic_.partitions) unwritten_.push_back(partition.id.value);
  store_big_endian(value_.data() + kTransactionNumberAt, commits_);
  builder_.restart(
      {.producer_id = producer_.id, .producer_epoch = producer_.epoch, .base_sequence = 0, .is_transactional = true});
  CHECK(builder_.append({.timestamp = system_clock().wall_ms(), .value = ByteView(value_)}));
  batch_ = *builder_.build();
}

void TransactionLane::encode_produce() {
  wire::ProduceRequest request;
  request.transactional_id = transactional_id_;
  request.acks = -1;
  request.timeout_ms = kRequestTimeoutMs;
  auto& of_topic = request.topic_data.emplace_back();
  of_topic.name = topic_.name;
  of_topic.topic_id = topic_.id;
  of_topic.partition_data.reserve(kPartitions);
  for (const std::int32_t partition : unwritten_) {
    of_topic.partition_data.push_back({.index = partition, .records = wire::Records::of(batch_)});
  }
  CHECK(encode(writer_, produce_version_, request));
}

void TransactionLane::encode_end_txn() {
  const wire::EndTxnRequest request{.transactional_id = transactional_id_,
                                    .producer_id = producer_.id.value,
                                    .producer_epoch = producer_.epoch,
                                    .committed = true};
  CHECK(encode(writer_, end_txn_version_, request));
}

ClientResult<LaneProgress> TransactionLane::take_response(ByteView body) {
  return unwritten_.empty() ? take_end_txn_response(body) : take_produce_response(body);
}

ClientResult<LaneProgress> TransactionLane::take_produce_response(ByteView body) {
  wire::Reader reader(body);
  wire::ProduceResponse response;
  const auto decoded = decode(reader, produce_version_, response);
  if (!decoded) return client_error("ProduceResponse: " + decoded.error().message());
  if (response.responses.size() != 1 || response.responses[0].partition_responses.size() != unwritten_.size()) {
    return client_error("ProduceResponse: expected one response for each partition");
  }
  for (const auto& result : response.responses[0].partition_responses) {
    if (result.error_code == ErrorCode::CONCURRENT_TRANSACTIONS) continue;
    if (result.error_code != ErrorCode::NONE) {
      return client_error(fmt::format("{}: produce to partition {} failed: {} {}", transactional_id_, result.index,
                                      name(result.error_code), result.error_message.value_or("")));
    }
    std::erase(unwritten_, result.index);
  }
  if (!unwritten_.empty()) back_off(next_produce_backoff());
  return LaneProgress{};
}

ClientResult<LaneProgress> TransactionLane::take_end_txn_response(ByteView body) {
  wire::Reader reader(body);
  wire::EndTxnResponse response;
  const auto decoded = decode(reader, end_txn_version_, response);
  if (!decoded) return client_error("EndTxnResponse: " + decoded.error().message());
  if (response.error_code == ErrorCode::CONCURRENT_TRANSACTIONS) {
    back_off(kBackoff);
    return LaneProgress{};
  }
  if (response.error_code != ErrorCode::NONE) {
    return client_error(fmt::format("{}: commit failed: {}", transactional_id_, name(response.error_code)));
  }
  producer_ = {ProducerId{response.producer_id}, response.producer_epoch};
  ++commits_;
  const Instant began_at = *std::exchange(began_at_, std::nullopt);
  return LaneProgress{.records = kPartitions, .latency = system_clock().now() - began_at};
}

void TransactionLane::back_off(std::chrono::nanoseconds time) {
  ++retries_;
  retry_at_ = system_clock().now() + time;
}

// The back-off of a batch doubles with each retry and varies by 20 % (KIP-580).
std::chrono::nanoseconds TransactionLane::next_produce_backoff() {
  const std::chrono::nanoseconds backoff = std::exchange(produce_backoff_, std::min(2 * produce_backoff_, kBackoffMax));
  const int percent = std::uniform_int_distribution(80, 120)(jitter_);
  return std::min<std::chrono::nanoseconds>(backoff * percent / 100, kBackoffMax);
}

}  // namespace muir::compat
