#include "compat-tests/faults/simulation/workloads/idempotent_producer.h"

#include <algorithm>

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "wire/schema/init_producer_id_request.h"
#include "wire/schema/init_producer_id_response.h"

namespace muir::simulation {

std::optional<std::int64_t> request_producer_id(ClusterClient& client) {
  const wire::InitProducerIdRequest request{.transactional_id = std::nullopt};
  const auto version = static_cast<std::int16_t>(client.random().between(0, 5));
  const auto response = client.any_broker().call<wire::InitProducerIdResponse>(request, version);
  if (!response || !check_success(response->error_code, "InitProducerId", "an idempotent producer"))
    return std::nullopt;
  return response->producer_id;
}

IdempotentProducer::IdempotentProducer(ClusterClient client, TopicHistory& topic, std::string name,
                                       wire::CompressionType codec)
    : client_(std::move(client)), name_(std::move(name)), codec_(codec) {
  const int version_min = codec == wire::CompressionType::zstd ? 7 : 3;
  options_.version = static_cast<std::int16_t>(client_.random().between(version_min, 13));
  options_.timeout = client_.random().one_of<Duration>({300ms, 1s, 3s, 10s});
  for (PartitionHistory& history : topic) streams_.push_back({.history = &history});
}

bool IdempotentProducer::initialize() {
  id_ = request_producer_id(client_).value_or(-1);
  return id_ >= 0;
}

bool IdempotentProducer::step() {
  Random& random = client_.random();
  Stream& stream = random.pick(streams_);
  if (stream.is_pending) return send_batch(stream);
  if (stream.acknowledged_by != nullptr) {
    if (random.percent(20)) return send_batch(stream);
    if (random.percent(4)) return skip_sequences(stream);
    if (random.percent(3)) {
      ++stream.epoch;  // KIP-360.
      stream.next_sequence = 0;
    }
  }
  begin_batch(stream);
  return send_batch(stream);
}

void IdempotentProducer::finish() {
  options_.timeout = 3s;
  for (Stream& stream : streams_) {
    const std::string purpose = fmt::format("produce to {} as {}", stream.history->name().to_string(), name_);
    if (!stream.records.empty()) client_.insist(purpose, [&] { return send_batch(stream); });
    begin_batch(stream);
    client_.insist(purpose, [&] { return send_batch(stream) && check_description(stream); });
  }
}

void IdempotentProducer::begin_batch(Stream& stream) {
  stream.records = stream.history->new_records(name_, client_.random());
  stream.batch = encode_batch(stream.records,
                              {.producer = {id_, stream.epoch}, .sequence = stream.next_sequence, .codec = codec_});
  stream.next_sequence += static_cast<std::int32_t>(stream.records.size());
  stream.is_pending = true;
}

bool IdempotentProducer::send_batch(Stream& stream) {
  constexpr auto kOutOfOrder = wire::ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER;
  const ProduceResult result = produce_to_leader(client_, stream.history->name(), stream.batch, options_);
  const std::string subject =
      fmt::format("{} in {} last_sequence={}", name_, stream.history->name().to_string(), stream.next_sequence - 1);
  // Only a former leader can lack the previous batch.
  if (result.error == kOutOfOrder && result.broker == stream.acknowledged_by) violation("lost producer state", subject);
  if (!check_success(result.error, "Produce", subject, {kOutOfOrder})) return false;
  if (result.broker != stream.acknowledged_by)
    note(
        fmt::format("Acknowledged {} offset={} broker={}", subject, result.base_offset, result.broker->address().host));
  stream.history->add_acknowledged(stream.records, result.base_offset);
  stream.is_pending = false;
  stream.acknowledged_by = result.broker;
  return true;
}

bool IdempotentProducer::skip_sequences(const Stream& stream) {
  constexpr std::int32_t kUnreachedSequence = 1'000'000;  // The batch stays invalid however late it arrives.
  const auto records = stream.history->new_records(name_ + "-out-of-order", client_.random());
  stream.history->add_rejected(records);
  const OwnedBytes batch = encode_batch(records, {.producer = {id_, stream.epoch}, .sequence = kUnreachedSequence});
  const ProduceResult result = produce_to_leader(client_, stream.history->name(), batch, options_);
  if (result.error == wire::ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER) return true;
  if (check_success(result.error, "Produce", name_))
    stream.history->report("accepted a gap in the sequence", records.front());
  return false;
}

bool IdempotentProducer::check_description(const Stream& stream) {
  const auto producers = describe_producers(client_, stream.history->name());
  if (!producers) return false;
  const auto is_right = [&](const auto& state) {
    return state.producer_id == id_ && state.producer_epoch == stream.epoch &&
           state.last_sequence == stream.next_sequence - 1;
  };
  if (std::ranges::none_of(*producers, is_right))
    stream.history->report("lost producer state", stream.records.back(), "in DescribeProducers");
  return true;
}

}  // namespace muir::simulation
