#include "server/broker/client/cluster_client.h"

#include <vector>

#include "wire/record/batch.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"
#include "wire/schema/offset_for_leader_epoch_request.h"
#include "wire/schema/offset_for_leader_epoch_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kWithoutWait{0};

// Returns the only partition of a response, unless the request or the partition has failed.
template <class Topic, class Partitions = decltype(Topic::partitions)>
CallResult<typename Partitions::value_type> only_partition(const CallResult<ResponseFrame>& frame,
                                                           const std::vector<Topic>& topics,
                                                           Partitions Topic::* partitions = &Topic::partitions) {
  if (!frame) return frame.error();
  if (topics.empty() || (topics.front().*partitions).empty())
    return CallError{wire::ErrorCode::UNKNOWN_SERVER_ERROR, "the response has no partition"};
  const auto& found = (topics.front().*partitions).front();
  if (found.error_code == wire::ErrorCode::NONE) return found;
  return CallError{found.error_code, std::string(name(found.error_code))};
}

}  // namespace

Task<CallResult<ClusterClient::Fetched>> ClusterClient::fetch(const NamedPartition& partition, Offset from,
                                                              std::chrono::milliseconds wait) {
  const Leader leader = leader_of(partition);
  wire::FetchRequest request{.max_wait_ms = static_cast<std::int32_t>(wait.count()), .min_bytes = 1};
  request.topics.push_back({.topic = partition.topic, .topic_id = leader.topic_id});
  request.topics.back().partitions.push_back({.partition = partition.index.value,
                                              .current_leader_epoch = leader.epoch.value,
                                              .fetch_offset = from.value,
                                              .partition_max_bytes = kFetchBytes});
  wire::FetchResponse response;
  const auto frame = co_await send(leader.node, MessagePair(request, response), wait);
  if (frame && response.responses.empty() && response.throttle_time_ms > 0)
    co_return CallError{wire::ErrorCode::THROTTLING_QUOTA_EXCEEDED, "a quota of the cluster throttles these reads"};
  const auto found = only_partition(frame, response.responses);
  if (!found) co_return found.error();
  const ByteView batches = found->records.bytes;
  co_return Fetched{OwnedBytes(batches.begin(), batches.end()), Offset{found->high_watermark}};
}

Task<CallResult<Offset>> ClusterClient::list_offset(const NamedPartition& partition, std::int64_t timestamp) {
  const Leader leader = leader_of(partition);
  wire::ListOffsetsRequest request{.replica_id = kNoNode.value};
  request.topics.emplace_back().name = partition.topic;
  request.topics.back().partitions.push_back(
      {.partition_index = partition.index.value, .current_leader_epoch = leader.epoch.value, .timestamp = timestamp});
  wire::ListOffsetsResponse response;
  const auto frame = co_await send(leader.node, MessagePair(request, response), kWithoutWait);
  const auto found = only_partition(frame, response.topics);
  if (!found) co_return found.error();
  co_return Offset{found->offset};
}

Task<CallResult<Offset>> ClusterClient::produce(const NamedPartition& partition, MutableByteView batch,
                                                std::chrono::milliseconds commit_timeout) {
  const Leader leader = leader_of(partition);
  wire::ProduceRequest request{.acks = -1, .timeout_ms = static_cast<std::int32_t>(commit_timeout.count())};
  request.topic_data.push_back({.name = partition.topic, .topic_id = leader.topic_id});
  request.topic_data.back().partition_data.push_back(
      {.index = partition.index.value, .records = wire::Records::of(batch)});
  wire::ProduceResponse response;
  const auto frame = co_await send(leader.node, MessagePair(request, response), commit_timeout);
  const auto found =
      only_partition(frame, response.responses, &wire::ProduceResponse::TopicProduceResponse::partition_responses);
  if (!found) co_return found.error();
  co_return Offset{found->base_offset} + wire::BatchView::parse(batch)->record_count();
}

Task<CallResult<storage::EpochEnd>> ClusterClient::end_of_epoch(const NamedPartition& partition, Epoch epoch,
                                                                NodeId replica) {
  const Leader leader = leader_of(partition);
  wire::OffsetForLeaderEpochRequest request{.replica_id = replica.value};
  request.topics.emplace_back().topic = partition.topic;
  request.topics.back().partitions.push_back(
      {.partition = partition.index.value, .current_leader_epoch = leader.epoch.value, .leader_epoch = epoch.value});
  wire::OffsetForLeaderEpochResponse response;
  const auto frame = co_await send(leader.node, MessagePair(request, response), kWithoutWait);
  const auto found = only_partition(frame, response.topics);
  if (!found) co_return found.error();
  co_return storage::EpochEnd{Epoch{found->leader_epoch}, Offset{found->end_offset}};
}

}  // namespace muir::server
