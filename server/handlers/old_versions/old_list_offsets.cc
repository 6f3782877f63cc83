// ListOffsets 0 returns the starts of segments, and selects them by the times of their files.
#include <algorithm>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "server/broker/services/broker_services.h"
#include "server/errors/to_wire.h"
#include "server/handlers/old_versions/old_exchange.h"
#include "server/handlers/steps/fan_out.h"
#include "server/handlers/steps/topic_lookup.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/request/services.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

// Beyond so many offsets in a response, each partition gets only one.
constexpr std::size_t kListedOffsetsMax = 1 << 20;

struct SegmentStarts {
  struct Start {
    Offset offset;
    std::int64_t time_ms = 0;
  };

  PartitionKey key;
  ErrorCode error = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
  Offset log_start;
  Offset readable_end;
  std::vector<Start> starts;  // The end of the log is the last one.
};

using StartsByPartition = std::map<std::pair<std::string_view, std::int32_t>, SegmentStarts>;

Task<void> list_segment_starts(Result<std::shared_ptr<Partition>> partition, SegmentStarts& found) {
  if (!partition) {
    found.error = to_wire(partition.error());
    co_return;
  }
  const storage::CleanableLog log = (*partition)->log().compactor().cleanable();
  found.log_start = log.log_start_offset;
  for (const storage::CleanableSegment& segment : log.segments)
    found.starts.push_back({std::max(segment.base_offset, log.log_start_offset), segment.modified_ms});
  if (log.segments.back().size_bytes > 0)
    found.starts.push_back({log.log_end_offset, Shard::current()->clock().wall_ms()});
}

// The ordinary handler authorizes the request, checks the leader, and returns the end that the client may read.
Task<Result<>> look_up_starts(OldExchange& exchange, const wire::ListOffsetsRequest& request, StartsByPartition& all) {
  RequestContext& ctx = exchange.ctx;
  wire::ListOffsetsRequest for_ends{.replica_id = request.replica_id};
  for (const auto& topic : request.topics) {
    auto& partitions = for_ends.topics.emplace_back(decltype(for_ends.topics)::value_type{topic.name}).partitions;
    for (const auto& partition : topic.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      if (all.try_emplace({topic.name, partition.partition_index}).second)
        partitions.push_back({.partition_index = partition.partition_index, .timestamp = kLatestTimestamp});
    }
  }
  wire::ListOffsetsResponse ends;
  const auto called = co_await exchange.call_current(&for_ends, &ends);
  if (!called) co_return called;
  std::vector<SegmentStarts*> readable;
  for (const auto& topic : ends.topics) {
    const TopicImage* const image = ctx.image().topics.find(StoredTopicView(exchange.stored_topic(topic.name)));
    for (const auto& partition : topic.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      const auto found = all.find({topic.name, partition.partition_index});
      const auto key = find_partition(image, partition.partition_index);
      if (found == all.end() || (!key && partition.error_code == ErrorCode::NONE)) continue;
      found->second.error = partition.error_code;
      if (partition.error_code != ErrorCode::NONE) continue;
      found->second.key = *key;
      found->second.readable_end = Offset{partition.offset};
      readable.push_back(&found->second);
    }
  }
  co_await fan_out(ctx.services().get<BrokerServices>().replicas, std::move(readable), list_segment_starts);
  co_return ok();
}

// Writes the latest offsets first.
void write_offsets(const SegmentStarts& found, std::int64_t timestamp, std::int64_t count, wire::Writer& out) {
  if (timestamp == kEarliestTimestamp && count > 0) return out.write_int64(found.log_start.value);
  auto start = std::find_if(found.starts.rbegin(), found.starts.rend(), [timestamp](const auto& one) {
    return timestamp == kLatestTimestamp || one.time_ms <= timestamp;
  });
  for (bool has_end = false; start != found.starts.rend() && count > 0; ++start, --count) {
    if (found.readable_end <= start->offset && std::exchange(has_end, true)) continue;
    out.write_int64(std::min(start->offset, found.readable_end).value);
  }
}

}  // namespace

PendingResponse serve_old_list_offsets(OldExchange& exchange, ByteView body) {
  wire::ListOffsetsRequest request;
  StartsByPartition all;
  auto done = co_await exchange.decode(body, &request);
  if (done) done = co_await look_up_starts(exchange, request, all);
  if (!done) co_return done.error();
  wire::ListOffsetsResponse response;
  std::deque<OwnedBytes> lists;
  std::size_t listed = 0;
  for (const auto& topic : request.topics) {
    auto& response_topic = response.topics.emplace_back();
    response_topic.name = topic.name;
    for (const auto& partition : topic.partitions) {
      const SegmentStarts& found = all.at({topic.name, partition.partition_index});
      if (exchange.ctx.budget.is_spent(1 + found.starts.size() / 100)) co_await exchange.ctx.budget.next();
      auto count = load_big_endian<std::int32_t>(exchange.codec.removed_field(partition.current_leader_epoch).data());
      if (listed > kListedOffsetsMax) count = std::min(count, 1);
      ErrorCode error = found.error;
      if (error == ErrorCode::NONE && partition.timestamp < kEarliestTimestamp) error = ErrorCode::UNSUPPORTED_VERSION;
      wire::Writer offsets;
      if (error == ErrorCode::NONE) write_offsets(found, partition.timestamp, count, offsets);
      listed += offsets.size() / sizeof(std::int64_t);
      response_topic.partitions.push_back(
          {.partition_index = partition.partition_index,
           .error_code = error,
           .leader_epoch = exchange.codec.add_removed_field(lists.emplace_back(offsets.take()))});
    }
  }
  co_return co_await exchange.encode(&response);
}

}  // namespace muir::server
