#include <algorithm>

#include "server/handlers/steps/cluster_requests.h"
#include "server/kraft/channel/node_services.h"
#include "server/request/serve.h"
#include "wire/schema/fetch_snapshot_request.h"
#include "wire/schema/fetch_snapshot_response.h"

namespace muir::server::fetch_snapshot_handler {
namespace {

using wire::ErrorCode;
using Response = wire::FetchSnapshotResponse;
using Part = Result<MetadataLog::SnapshotPart>;

ErrorCode error_of(MetadataQuorum& quorum, std::int32_t epoch) {
  if (epoch < quorum.epoch().value) return ErrorCode::FENCED_LEADER_EPOCH;
  if (epoch > quorum.epoch().value) return ErrorCode::UNKNOWN_LEADER_EPOCH;
  return quorum.leader_id() == quorum.local_id() ? ErrorCode::NONE : ErrorCode::NOT_LEADER_OR_FOLLOWER;
}

}  // namespace

// FetchSnapshot (API key 59): returns a part of a snapshot of the metadata log (KIP-630).  Versions 0-1.
Task<Response> handle(RequestContext& ctx, const wire::FetchSnapshotRequest& request) {
  Response response;
  response.error_code = refusal_of_replica(ctx, request);
  if (response.error_code != ErrorCode::NONE) co_return response;
  if (request.topics.size() != 1 || request.topics[0].partitions.size() != 1) {
    response.error_code = ErrorCode::INVALID_REQUEST;
    co_return response;
  }
  const auto& wanted = request.topics[0].partitions[0];
  auto& topic = response.topics.emplace_back();
  topic.name = request.topics[0].name;
  auto& partition = topic.partitions.emplace_back();
  partition.snapshot_id.end_offset = wanted.snapshot_id.end_offset;
  partition.snapshot_id.epoch = wanted.snapshot_id.epoch;
  partition.position = wanted.position;

  MetadataQuorum& quorum = ctx.services().get<NodeServices>().quorum;
  const auto read = [&]() -> Task<Part> {
    partition.current_leader.leader_id = quorum.leader_id().value_or(kNoNode).value;
    partition.current_leader.leader_epoch = quorum.epoch().value;
    partition.error_code = error_of(quorum, wanted.current_leader_epoch);
    if (partition.error_code == ErrorCode::NONE)
      quorum.replicas().snapshot_requested({NodeId{request.replica_id}, wanted.replica_directory_id});
    const storage::OffsetAndEpoch id{Offset{wanted.snapshot_id.end_offset}, Epoch{wanted.snapshot_id.epoch}};
    return quorum.replicas().read_snapshot(id, static_cast<std::uint64_t>(std::max<std::int64_t>(0, wanted.position)),
                                           static_cast<std::uint64_t>(std::max(1, request.max_bytes)));
  };
  auto part = co_await call(ctx.services().get<NodeServices>().controller_shard, read);
  if (partition.error_code != ErrorCode::NONE) co_return response;
  if (!part) {
    partition.error_code = ErrorCode::SNAPSHOT_NOT_FOUND;
    co_return response;
  }
  const auto size = static_cast<std::int64_t>(part->size_bytes);
  if (wanted.position < 0 || wanted.position >= size) {
    partition.error_code = ErrorCode::POSITION_OUT_OF_RANGE;
    co_return response;
  }
  partition.size = size;
  const auto bytes = std::make_shared<const OwnedBytes>(std::move(part->bytes));
  ctx.keep_alive(bytes);
  partition.unaligned_records = wire::Records::of(*bytes);
  co_return response;
}

Api api() { return make_api<handle>(Listeners::controller); }

}  // namespace muir::server::fetch_snapshot_handler
