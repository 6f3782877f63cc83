#include "server/broker/links/copying/log_comparison.h"

#include <map>
#include <string_view>
#include <utility>

#include "server/broker/links/source/source_cluster.h"
#include "server/replica/partitions/special_timestamp.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"
#include "wire/schema/offset_for_leader_epoch_request.h"
#include "wire/schema/offset_for_leader_epoch_response.h"

namespace muir::server {
namespace {

using OpenComparisons = std::map<std::pair<std::string_view, std::int32_t>, LogComparison*>;

LinkError left_out_by_source() { return {"The source has left the partition out of its response."}; }

template <class Condition>
OpenComparisons comparisons_where(std::vector<LogComparison>& comparisons, Condition condition) {
  OpenComparisons open;
  for (LogComparison& one : comparisons) {
    if (!one.result || !condition(one)) continue;
    open[{one.copy->mark().source_topic, one.copy->key().partition.value}] = &one;
    one.result = left_out_by_source();
  }
  return open;
}

LinkResult<> take_start(LogComparison& one, const wire::ListOffsetsResponse::ListOffsetsPartitionResponse& found) {
  if (found.error_code != wire::ErrorCode::NONE) return rejected_by_source(found.error_code);
  if (found.offset < 0 || found.offset > kSourceOffsetMax.value)
    return LinkError{"The source has sent an impossible log start."};
  one.source_start = Offset{found.offset};
  one.next_epoch = one.copy->log().leader_epochs().latest_epoch().value_or(kNoEpoch);
  return {};
}

Task<LinkResult<>> request_starts(SourceCluster& source, NodeId leader, OpenComparisons& open) {
  wire::ListOffsetsRequest request;
  request.replica_id = kNoNode.value;
  for (const auto& [name, one] : open) {
    if (request.topics.empty() || request.topics.back().name != name.first)
      request.topics.emplace_back().name = name.first;
    auto& wanted = request.topics.back().partitions.emplace_back();
    wanted.partition_index = name.second;
    wanted.current_leader_epoch = one->copy->source_epoch().value;
    wanted.timestamp = kEarliestTimestamp;
  }
  const auto received = co_await source.call<wire::ListOffsetsResponse>(leader, request);
  if (!received) co_return received.error();
  for (const auto& topic : received->message.topics) {
    for (const auto& found : topic.partitions) {
      if (const auto one = open.extract({topic.name, found.partition_index}))
        one.mapped()->result = take_start(*one.mapped(), found);
    }
  }
  co_return LinkResult<>();
}

void add_epoch(wire::OffsetForLeaderEpochRequest& request, const CopiedPartition& copy, Epoch epoch) {
  const std::string_view topic = copy.mark().source_topic;
  if (request.topics.empty() || request.topics.back().topic != topic) request.topics.emplace_back().topic = topic;
  auto& wanted = request.topics.back().partitions.emplace_back();
  wanted.partition = copy.key().partition.value;
  wanted.current_leader_epoch = copy.source_epoch().value;
  wanted.leader_epoch = epoch.value;
}

// A source may allow this request only for brokers.
LinkResult<storage::EpochEnd> read_epoch_end(const wire::OffsetForLeaderEpochResponse::EpochEndOffset& found,
                                             Epoch requested) {
  if (found.error_code == wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED) return storage::EpochEnd();
  if (found.error_code != wire::ErrorCode::NONE) return rejected_by_source(found.error_code);
  if (found.leader_epoch < 0 || found.end_offset < 0) return storage::EpochEnd();
  if (found.leader_epoch > requested.value) return LinkError{"The source has sent an impossible leader epoch."};
  return storage::EpochEnd{Epoch{found.leader_epoch}, Offset{found.end_offset}};
}

LinkResult<> take_epoch_end(LogComparison& one, const wire::OffsetForLeaderEpochResponse::EpochEndOffset& found) {
  const auto theirs = read_epoch_end(found, std::exchange(one.next_epoch, kNoEpoch));
  if (!theirs) return theirs.error();
  if (theirs->epoch == kNoEpoch) return {};
  const storage::Log& log = one.copy->log();
  const auto ours = log.leader_epochs().end_offset_for(theirs->epoch, log.log_end_offset());
  if (ours.epoch == kNoEpoch) return LinkError{"The copy has changed during its comparison with the source."};
  const Offset end = one.common_end.value_or(log.log_end_offset());
  const auto plan = storage::plan_truncation(*theirs, storage::EpochEnd{ours.epoch, ours.end_offset}, end, end);
  one.common_end = plan.offset;
  if (!plan.complete) one.next_epoch = ours.epoch;
  return {};
}

Task<LinkResult<>> request_epoch_ends(SourceCluster& source, NodeId leader, OpenComparisons& open) {
  wire::OffsetForLeaderEpochRequest request;
  for (const auto& [name, one] : open) add_epoch(request, *one->copy, one->next_epoch);
  const auto received = co_await source.call<wire::OffsetForLeaderEpochResponse>(leader, request);
  if (!received) co_return received.error();
  for (const auto& topic : received->message.topics) {
    for (const auto& found : topic.partitions) {
      if (const auto one = open.extract({topic.topic, found.partition}))
        one.mapped()->result = take_epoch_end(*one.mapped(), found);
    }
  }
  co_return LinkResult<>();
}

}  // namespace

// Each round asks for a lower epoch of the copy, so their number is limited.
Task<void> compare_logs(SourceCluster& source, NodeId leader, std::vector<LogComparison>& comparisons) {
  OpenComparisons open = comparisons_where(comparisons, [](const LogComparison&) { return true; });
  auto done = co_await request_starts(source, leader, open);
  while (done) {
    open = comparisons_where(comparisons, [](const LogComparison& one) { return one.next_epoch != kNoEpoch; });
    if (open.empty()) co_return;
    done = co_await request_epoch_ends(source, leader, open);
  }
  for (const auto& [name, one] : open) one->result = done;
}

// Searches for the lowest epoch that ends above the offset.
Task<LinkResult<storage::EpochEnd>> find_source_epoch(SourceCluster& source, NodeId leader, const CopiedPartition& copy,
                                                      Offset offset) {
  storage::EpochEnd lowest;
  std::int32_t low = copy.log().leader_epochs().latest_epoch().value_or(Epoch{0}).value;
  for (std::int32_t high = copy.source_epoch().value; low <= high;) {
    const Epoch middle{low + (high - low) / 2};
    wire::OffsetForLeaderEpochRequest request;
    add_epoch(request, copy, middle);
    const auto received = co_await source.call<wire::OffsetForLeaderEpochResponse>(leader, request);
    if (!received) co_return received.error();
    const auto& topics = received->message.topics;
    if (topics.empty() || topics.front().partitions.empty()) co_return left_out_by_source();
    const auto found = read_epoch_end(topics.front().partitions.front(), middle);
    if (!found) co_return found;
    if (found->end_offset > offset) {
      lowest = *found;
      high = found->epoch.value - 1;
    } else {
      low = middle.value + 1;
    }
  }
  co_return lowest;
}

}  // namespace muir::server
