#include "server/handlers/steps/offset_committer.h"
#include "server/request/serve.h"
#include "wire/schema/offset_commit_request.h"
#include "wire/schema/offset_commit_response.h"

namespace muir::server::offset_commit_handler {
namespace {

using Request = wire::OffsetCommitRequest;
using Response = wire::OffsetCommitResponse;

constexpr std::int16_t kFirstWithMissingGroups = 9;
constexpr std::int16_t kFirstWithTopicIds = 10;  // KIP-848.
constexpr std::int64_t kDefaultRetention = -1;

}  // namespace

// OffsetCommit (API key 8): stores the offsets up to which a group has read partitions.  Versions 2-10; topic ids
// since 10.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  OffsetCommitter<Request, Response> committer(ctx, request, ctx.api_version >= kFirstWithTopicIds);
  if (!ctx.may_access_group(StoredGroupView(request.group_id)))
    co_return committer.refuse(wire::ErrorCode::GROUP_AUTHORIZATION_FAILED);
  CommitCommand& command = committer.command();
  command.knows_missing_groups = ctx.api_version >= kFirstWithMissingGroups;
  if (request.retention_time_ms != kDefaultRetention) command.retention_ms = request.retention_time_ms;
  co_await committer.admit_partitions();
  const PartitionCodes codes = co_await committer.commit();
  co_return co_await committer.respond(codes);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::offset_commit_handler
