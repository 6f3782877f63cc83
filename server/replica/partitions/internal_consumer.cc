#include "server/replica/partitions/internal_consumer.h"

#include <limits>
#include <utility>

#include "server/metadata/listener_view.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"
#include "wire/schema/offset_for_leader_epoch_request.h"
#include "wire/schema/offset_for_leader_epoch_response.h"

namespace muir::server {
namespace {

constexpr std::int32_t kInternalReadBytes = 256 << 10;
constexpr std::int16_t kLastFetchVersionWithNames = 12;
constexpr std::string_view kLeaderIsUnknown = "the topic has no leader";

Task<Result<InternalConsumer::Read>> read_own_log(Partition& partition, Offset from, std::chrono::milliseconds wait) {
  if (wait.count() > 0) {
    // Any outcome ends the wait.  The read reports what matters of it.
    const Epoch any_epoch{std::numeric_limits<std::int32_t>::max()};
    static_cast<void>(
        co_await partition.appender().await_committed(from + 1, any_epoch, Shard::current()->clock().now() + wait));
  }
  const PartitionFetch fetch{.fetch_offset = from, .bytes_max = kInternalReadBytes, .at_least_one_batch = true};
  const auto found = co_await partition.reader().read(fetch, FetchReader());
  if (found.error() == ReplicaErrc::offset_out_of_range) co_return InternalConsumer::Read{.is_out_of_range = true};
  if (!found) co_return found.error();
  InternalConsumer::Read read{OwnedBytes(found->records.size_bytes), found->high_watermark};
  if (read.batches.empty()) co_return read;
  const auto size = co_await found->records.file->read(found->records.position, read.batches);
  if (!size) co_return size.error();
  read.batches.resize(*size);
  co_return read;
}

// Returns the error of the only partition of a response.
template <class Topics>
wire::ErrorCode error_of_only_partition(const Topics& topics) {
  if (topics.empty() || topics.front().partitions.empty()) return wire::ErrorCode::UNKNOWN_SERVER_ERROR;
  return topics.front().partitions.front().error_code;
}

}  // namespace

InternalConsumer::InternalConsumer(HostedReplicas& replicas, NodeDialer dialer, const Settings& settings)
    : replicas_(replicas), settings_(settings), clients_(std::move(dialer)) {}

InternalConsumer::Leader InternalConsumer::leader_of(const Source& source) {
  Leader leader{{source.topic.id, source.partition}, std::string(source.topic.name.name)};
  const PartitionRegistration* const registration = source.topic.partition(source.partition);
  if (registration == nullptr) return leader;
  if (settings_.checks_leader_epoch) leader.epoch = registration->leader_epoch;
  leader.is_here = registration->leader == source.self;
  const NodeEndpoint* const endpoint = ListenerView(source.image, source.listener).endpoint(registration->leader);
  if (!leader.is_here && endpoint != nullptr) leader.client = &clients_.of({endpoint->host, endpoint->port});
  return leader;
}

Task<InternalConsumer::Outcome<InternalConsumer::Read>> InternalConsumer::read(Source source, Offset from,
                                                                               std::chrono::milliseconds wait) {
  const Leader leader = leader_of(source);
  if (leader.is_here) {
    const auto read_here = [from, wait](Partition& partition) { return read_own_log(partition, from, wait); };
    auto read = co_await replicas_.on_partition(leader.key, read_here);
    if (!read) co_return read.error().message();
    co_return std::move(*read);
  }
  if (leader.client == nullptr) co_return std::string(kLeaderIsUnknown);
  wire::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(wait.count());
  request.min_bytes = 1;
  request.topics.emplace_back().topic = leader.topic;
  auto& wanted = request.topics.back().partitions.emplace_back();
  wanted.partition = leader.key.partition.value;
  wanted.current_leader_epoch = leader.epoch.value_or(kNoEpoch).value;
  wanted.fetch_offset = from.value;
  wanted.partition_max_bytes = kInternalReadBytes;
  const auto received =
      co_await leader.client->call<wire::FetchResponse>(request, settings_.timeout, kLastFetchVersionWithNames);
  if (!received) co_return received.error().message;
  const wire::ErrorCode error = error_of_only_partition(received->message.responses);
  if (error == wire::ErrorCode::OFFSET_OUT_OF_RANGE) co_return Read{.is_out_of_range = true};
  if (error != wire::ErrorCode::NONE) co_return std::string(name(error));
  const auto& partition = received->message.responses.front().partitions.front();
  const ByteView bytes = partition.records.bytes;
  co_return Read{OwnedBytes(bytes.begin(), bytes.end()), Offset{partition.high_watermark}};
}

Task<InternalConsumer::Outcome<Offset>> InternalConsumer::list_offset(Source source, std::int64_t timestamp) {
  const Leader leader = leader_of(source);
  if (leader.is_here) {
    const auto look_up = [timestamp](Partition& partition) {
      return partition.reader().offset_for(timestamp, FetchIsolation::high_watermark, std::nullopt, true);
    };
    const auto found = co_await replicas_.on_partition(leader.key, look_up);
    if (!found) co_return found.error().message();
    co_return found->value_or(storage::TimestampedOffset()).offset;
  }
  if (leader.client == nullptr) co_return std::string(kLeaderIsUnknown);
  wire::ListOffsetsRequest request;
  request.replica_id = kNoNode.value;
  request.topics.emplace_back().name = leader.topic;
  request.topics.back().partitions.push_back({.partition_index = leader.key.partition.value,
                                              .current_leader_epoch = leader.epoch.value_or(kNoEpoch).value,
                                              .timestamp = timestamp});
  const auto received = co_await leader.client->call<wire::ListOffsetsResponse>(request, settings_.timeout);
  if (!received) co_return received.error().message;
  const wire::ErrorCode error = error_of_only_partition(received->message.topics);
  if (error != wire::ErrorCode::NONE) co_return std::string(name(error));
  co_return Offset{received->message.topics.front().partitions.front().offset};
}

Task<InternalConsumer::Outcome<storage::EpochEnd>> InternalConsumer::epoch_end(Source source, Epoch epoch) {
  const Leader leader = leader_of(source);
  if (leader.client == nullptr) co_return std::string(kLeaderIsUnknown);
  wire::OffsetForLeaderEpochRequest request;
  request.replica_id = source.self.value;
  request.topics.emplace_back().topic = leader.topic;
  request.topics.back().partitions.push_back({.partition = leader.key.partition.value,
                                              .current_leader_epoch = leader.epoch.value_or(kNoEpoch).value,
                                              .leader_epoch = epoch.value});
  const auto received = co_await leader.client->call<wire::OffsetForLeaderEpochResponse>(request, settings_.timeout);
  if (!received) co_return received.error().message;
  const wire::ErrorCode error = error_of_only_partition(received->message.topics);
  if (error != wire::ErrorCode::NONE) co_return std::string(name(error));
  const auto& end = received->message.topics.front().partitions.front();
  co_return storage::EpochEnd{Epoch{end.leader_epoch}, Offset{end.end_offset}};
}

}  // namespace muir::server
