#include <algorithm>
#include <map>
#include <utility>

#include "server/broker/services/broker_services.h"
#include "server/config/tiering/upload_wait.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/fan_out.h"
#include "server/handlers/steps/topic_lookup.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"

namespace muir::server::list_offsets_handler {
namespace {

using wire::ErrorCode;
using Request = wire::ListOffsetsRequest;
using Response = wire::ListOffsetsResponse;

constexpr std::int32_t kConsumer = -1;

// Options that apply to the whole request.
struct Reading {
  std::optional<FetchIsolation> isolation;
  bool leader_only = true;
  bool tells_upload_wait = false;
  LookupTime time;
};

struct Lookup {
  PartitionKey key;
  Request::ListOffsetsPartition requested;
  Response::ListOffsetsPartitionResponse* result = nullptr;
  bool is_remote = false;  // The first pass has left it out, because it may wait for the remote store.
};

// Returns whether this version has the timestamp.  Special timestamps were added in different versions.
bool is_known_timestamp(std::int64_t timestamp, std::int16_t version) {
  switch (timestamp) {
    case kMaxTimestamp:
      return version >= 7;
    case kEarliestLocalTimestamp:
      return version >= 8;
    case kLatestTieredTimestamp:
      return version >= 9;
    case kEarliestPendingUploadTimestamp:
      return version >= 11;
    default:
      return timestamp >= kEarliestTimestamp;
  }
}

Task<void> look_up(Result<std::shared_ptr<Partition>> partition, Lookup& lookup, Reading reading,
                   std::int16_t version) {
  auto& result = *lookup.result;
  if (!partition) {
    result.error_code = to_wire(partition.error());
    co_return;
  }
  const bool needs_store = lookup.requested.timestamp >= 0 && (*partition)->log().tiering().has_remote_part();
  if (needs_store && !std::exchange(lookup.is_remote, true)) co_return;
  std::optional<Epoch> epoch;
  if (lookup.requested.current_leader_epoch >= 0) epoch = Epoch{lookup.requested.current_leader_epoch};
  const auto found =
      co_await (*partition)
          ->reader()
          .offset_for(lookup.requested.timestamp, reading.isolation, epoch, reading.leader_only, reading.time);
  if (!found) {
    result.error_code = to_wire(found.error());
    // Clients before version 5 do not know the code (KIP-207).
    if (result.error_code == ErrorCode::OFFSET_NOT_AVAILABLE && version < 5) {
      result.error_code = ErrorCode::LEADER_NOT_AVAILABLE;
    }
  } else if (*found) {
    result.timestamp = reading.tells_upload_wait ? (*partition)->log().tiering().upload_wait_ms() : (*found)->timestamp;
    result.offset = (*found)->offset.value;
    if (version >= 4) result.leader_epoch = (*found)->leader_epoch.value;
  }
}

Task<void> look_up_each(HostedReplicas& replicas, std::vector<Lookup*> work, Reading reading, std::int16_t version) {
  return fan_out(replicas, std::move(work), [reading, version](auto partition, Lookup& lookup) {
    return look_up(std::move(partition), lookup, reading, version);
  });
}

// Several of these tasks share `left`.
Task<void> look_up_remote(HostedReplicas& replicas, std::vector<Lookup*>& left, Reading reading, std::int16_t version) {
  while (!left.empty()) {
    std::vector<Lookup*> next(1, left.back());
    left.pop_back();
    co_await look_up_each(replicas, std::move(next), reading, version);
  }
}

Task<void> look_up_all(HostedReplicas& replicas, std::vector<Lookup*> work, Reading reading, std::int16_t version) {
  constexpr std::size_t kRemoteLookupsAtOnce = 8;
  co_await look_up_each(replicas, work, reading, version);
  std::erase_if(work, [](const Lookup* lookup) { return !lookup->is_remote; });
  if (work.empty()) co_return;
  reading.time.began = Shard::current()->clock().now();
  TaskGroup lookups;
  for (std::size_t i = 0; i < kRemoteLookupsAtOnce; ++i)
    lookups.spawn("remote look-up", look_up_remote(replicas, work, reading, version));
  co_await lookups.close();
}

std::map<std::pair<std::string_view, std::int32_t>, int> count_partitions(const Request& request) {
  std::map<std::pair<std::string_view, std::int32_t>, int> counts;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) ++counts[{topic.name, partition.partition_index}];
  }
  return counts;
}

}  // namespace

// ListOffsets (API key 2): returns the first offset at or after a time, or a special one, such as the end of a log.
// Versions 1-11.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  Response response;
  response.topics.reserve(request.topics.size());  // The lookups point into the topics and their partitions.
  std::vector<Lookup> lookups;
  const auto counts = count_partitions(request);
  const bool is_for_repair =
      request.unknown_tagged_fields.find(kRepairFetchTag) && ctx.may_cluster(auth::Operation::CLUSTER_ACTION);
  for (const auto& request_topic : request.topics) {
    const StoredTopicView name(request_topic.name);
    const bool may_describe = is_for_repair || ctx.may_access_topic(name);
    const TopicImage* topic = may_describe ? ctx.image().topics.find(name) : nullptr;
    auto& response_topic = response.topics.emplace_back();
    response_topic.name = request_topic.name;
    response_topic.partitions.reserve(request_topic.partitions.size());
    for (const auto& requested : request_topic.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      auto& result = response_topic.partitions.emplace_back();
      result.partition_index = requested.partition_index;
      if (!may_describe) {
        result.error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
      } else if (counts.at({request_topic.name, requested.partition_index}) > 1) {
        result.error_code = ErrorCode::INVALID_REQUEST;
      } else if (!is_known_timestamp(requested.timestamp, ctx.api_version)) {
        result.error_code = ErrorCode::UNSUPPORTED_VERSION;
      } else if (const auto key = find_partition(topic, requested.partition_index)) {
        lookups.push_back({*key, requested, &result});
      } else {
        result.error_code = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
      }
    }
  }
  std::vector<Lookup*> work;
  work.reserve(lookups.size());
  for (Lookup& lookup : lookups) work.push_back(&lookup);
  Reading reading;
  reading.leader_only = request.replica_id != kDebuggingConsumer;
  reading.tells_upload_wait = request.unknown_tagged_fields.find(kUploadWaitTag).has_value();
  if (request.replica_id == kConsumer) {
    reading.isolation = request.isolation_level == 1 ? FetchIsolation::txn_committed : FetchIsolation::high_watermark;
  }
  reading.time.timeout = std::chrono::milliseconds(std::max(0, request.timeout_ms));
  co_await look_up_all(ctx.services().get<BrokerServices>().replicas, std::move(work), reading, ctx.api_version);
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::list_offsets_handler
