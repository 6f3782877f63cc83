#include <set>

#include "server/broker/services/broker_services.h"
#include "server/broker/share/share_group_service.h"
#include "server/broker/share/share_services.h"
#include "server/config/files/config_text.h"
#include "server/metadata/image/metadata_image.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/codec/java_string.h"
#include "wire/schema/share_group_heartbeat_request.h"
#include "wire/schema/share_group_heartbeat_response.h"

namespace muir::server::share_group_heartbeat_handler {
namespace {

using wire::ErrorCode;
using Request = wire::ShareGroupHeartbeatRequest;
using Response = wire::ShareGroupHeartbeatResponse;

constexpr std::size_t kMemberIdLengthMax = 36;
// More names than these hardly fit into the member's record, and would block the coordinator's shard.
constexpr std::size_t kSubscribedTopicsMax = 50'000;

bool is_blank(std::string_view text) { return trim(text).empty(); }

std::optional<std::string_view> problem_of(const Request& request) {
  if (is_blank(request.member_id)) return "MemberId can't be empty.";
  if (is_blank(request.group_id)) return "GroupId can't be empty.";
  if (request.rack_id && is_blank(*request.rack_id)) return "RackId can't be empty.";
  const std::size_t topics = request.subscribed_topic_names ? request.subscribed_topic_names->size() : 0;
  if (request.member_epoch == kJoinEpoch && topics == 0) return "SubscribedTopicNames must be set in first request.";
  if (request.member_epoch < kLeaveEpoch) return "MemberEpoch is invalid.";
  if (topics > kSubscribedTopicsMax) return "SubscribedTopicNames has more than 50000 names.";
  return std::nullopt;
}

Response response_of(RequestContext& ctx, const Request& request, ShareHeartbeatResult result) {
  Response response;
  ctx.keep_error(std::move(result.error)).set_in(response);
  if (response.error_code != ErrorCode::NONE || response.error_message) return response;
  response.member_id = request.member_id;
  response.member_epoch = result.member_epoch;
  response.heartbeat_interval_ms = result.heartbeat_interval_ms;
  if (!result.assignment) return response;
  response.assignment = Response::Assignment();
  for (const auto& [id, partitions] : *result.assignment) {
    auto& topic = response.assignment->topic_partitions.emplace_back();
    topic.topic_id = id;
    topic.partitions.assign(partitions.begin(), partitions.end());
  }
  return response;
}

}  // namespace

// ShareGroupHeartbeat (API key 76): a member joins a share group, stays in it or leaves it, and gets its partitions
// (KIP-932).  Version 1.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (!has_share_groups(ctx.image())) co_return Response{.error_code = ErrorCode::UNSUPPORTED_VERSION};
  if (!ctx.may_access_group(StoredGroupView(request.group_id)))
    co_return Response{.error_code = ErrorCode::GROUP_AUTHORIZATION_FAILED};
  if (request.member_id.empty() || wire::java_length(request.member_id) > kMemberIdLengthMax)
    co_return Response{.error_code = ErrorCode::INVALID_REQUEST};
  ShareHeartbeatCommand command{request.group_id, request.member_id, request.member_epoch,           request.rack_id,
                                std::nullopt,     ctx.client_id,     "/" + ctx.session().client_host};
  if (request.subscribed_topic_names) {
    std::set<std::string_view> topics;
    for (const std::string_view topic : *request.subscribed_topic_names) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      if (topics.size() > kSubscribedTopicsMax) break;
      if (topics.insert(topic).second && !ctx.may_access_topic(StoredTopicView(topic)))
        co_return Response{.error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED};
    }
    command.topics.emplace(topics.begin(), topics.end());
  }
  if (const auto problem = problem_of(request))
    co_return Response{.error_code = ErrorCode::INVALID_REQUEST, .error_message = problem};
  ShareHeartbeatResult result = co_await ctx.services().get<BrokerServices>().shares.groups->heartbeat(command);
  result.error.code = ctx.services().get<BrokerServices>().groups.heartbeat_error(
      result.error.code, request.group_id, request.member_epoch, ctx.session().tenant != nullptr);
  co_return response_of(ctx, request, std::move(result));
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::share_group_heartbeat_handler
