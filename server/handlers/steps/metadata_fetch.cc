#include "server/handlers/steps/metadata_fetch.h"

#include <algorithm>

#include "server/handlers/steps/cluster_requests.h"
#include "server/kraft/channel/node_services.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kWaitMax{5000};

}  // namespace

Task<wire::FetchResponse> fetch_metadata(RequestContext& ctx, const wire::FetchRequest& request) {
  wire::FetchResponse refusal;
  refusal.error_code = refusal_of_replica(ctx, request);
  if (refusal.error_code != wire::ErrorCode::NONE) co_return refusal;
  const auto read = read_request(request);
  if (!read) {
    refusal.error_code = wire::ErrorCode::INVALID_REQUEST;
    co_return refusal;
  }
  ctx.throttle = nullptr;  // Client quotas do not apply to replication.
  const auto wait = std::clamp(std::chrono::milliseconds(request.max_wait_ms), std::chrono::milliseconds(0), kWaitMax);
  const Instant deadline = ctx.services().clock.now() + wait;
  const Offset known{request.topics[0].partitions[0].high_watermark};
  MetadataQuorum& quorum = ctx.services().get<NodeServices>().quorum;
  const auto bytes_max =
      std::min(static_cast<std::uint64_t>(std::max(1, request.max_bytes)), MetadataLog::kReadBytesMax);
  const auto fetch = [&] { return quorum.replicas().fetch(*read, known, deadline, bytes_max); };
  const auto fetched = std::make_shared<const QuorumReplicas::Fetched>(
      co_await call(ctx.services().get<NodeServices>().controller_shard, fetch));
  ctx.keep_alive(fetched);
  co_return to_message(fetched->response, ctx.session().listener_name, fetched->records, fetched->log_start_offset);
}

}  // namespace muir::server
