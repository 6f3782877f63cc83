#include "server/broker/services/broker_services.h"
#include "server/broker/share/share_group_service.h"
#include "server/broker/share/share_services.h"
#include "server/metadata/image/metadata_image.h"
#include "server/request/response_list.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "wire/schema/share_group_describe_request.h"
#include "wire/schema/share_group_describe_response.h"

namespace muir::server::share_group_describe_handler {
namespace {

using wire::ErrorCode;
using Response = wire::ShareGroupDescribeResponse;
using Described = Response::DescribedGroup;

Described refuse(std::string_view group_id, ErrorCode error, std::optional<std::string_view> message = std::nullopt) {
  return {.error_code = error, .error_message = message, .group_id = group_id};
}

// Returns false if the client may not describe one of the member's assigned topics.
bool add_member(RequestContext& ctx, std::string_view id, const ShareMember& member, Described& group) {
  auto& shown = group.members.emplace_back();
  shown.member_id = id;
  shown.rack_id = member.metadata.rack_id;
  shown.member_epoch = member.assignment.epoch;
  shown.client_id = member.metadata.client_id;
  shown.client_host = member.metadata.client_host;
  shown.subscribed_topic_names.assign(member.metadata.topics.begin(), member.metadata.topics.end());
  for (const auto& [topic_id, partitions] : member.assignment.partitions) {
    const TopicImage* const topic = ctx.find_topic(topic_id);
    if (topic == nullptr) continue;
    if (!ctx.may_show_topic(topic->name)) return false;
    auto& assigned = shown.assignment.topic_partitions.emplace_back();
    assigned.topic_id = topic_id;
    assigned.topic_name = topic->name.name;
    assigned.partitions.assign(partitions.begin(), partitions.end());
  }
  return true;
}

Task<Described> describe(RequestContext& ctx, std::string_view group_id) {
  if (group_id.empty()) co_return refuse(group_id, ErrorCode::INVALID_GROUP_ID);
  const auto found = std::make_shared<ShareGroupDescription>();
  *found = co_await ctx.services().get<BrokerServices>().shares.groups->describe(group_id);
  ctx.keep_alive(found);
  if (const ApiError& error = found->error; error.failed()) {
    const std::string_view message = error.message ? std::string_view(*error.message) : share_error_message(error.code);
    co_return refuse(group_id, error.code, message);
  }
  Described group;
  group.group_id = group_id;
  group.group_state = found->group.state();
  group.group_epoch = found->group.epoch;
  group.assignment_epoch = found->group.assignment_epoch;
  group.assignor_name = "simple";
  for (const auto& [id, member] : found->group.members) {
    if (ctx.budget.is_spent(1 + member.assignment.partitions.size())) co_await ctx.budget.next();
    for (const auto& assigned : member.assignment.partitions)
      co_await load_topic_verdict(ctx, auth::Operation::DESCRIBE, assigned.first);
    if (!add_member(ctx, id, member, group)) {
      co_return refuse(group_id, ErrorCode::TOPIC_AUTHORIZATION_FAILED,
                       "The group has described topic(s) that the client is not authorized to describe.");
    }
  }
  co_return group;
}

}  // namespace

// ShareGroupDescribe (API key 77): returns the epochs, members and assignments of share groups (KIP-932).  Version 1.
Task<Response> handle(RequestContext& ctx, const wire::ShareGroupDescribeRequest& request) {
  const GroupDescribing api{.is_enabled = has_share_groups(ctx.image()), .full_message = kResponseIsFull};
  return describe_groups<Response>(ctx, request, request.group_ids, api, describe);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::share_group_describe_handler
