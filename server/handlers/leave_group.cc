#include "server/broker/services/broker_services.h"
#include "server/coordinator/consumer_group/classic_members.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/leave_group_request.h"
#include "wire/schema/leave_group_response.h"

namespace muir::server::leave_group_handler {
namespace {

using wire::ErrorCode;
using Response = wire::LeaveGroupResponse;

constexpr std::int16_t kFirstWithMembers = 3;  // KIP-345: several members at once, also by instance id.

std::vector<MemberIdentity> members_of(const RequestContext& ctx, const wire::LeaveGroupRequest& request) {
  if (ctx.api_version < kFirstWithMembers) return {{request.member_id, std::nullopt}};
  std::vector<MemberIdentity> members;
  for (const auto& member : request.members) members.push_back({member.member_id, member.group_instance_id});
  return members;
}

}  // namespace

// LeaveGroup (API key 13): removes members from a classic or consumer group, for themselves or for an administrator.
// Versions 0-5.
Task<Response> handle(RequestContext& ctx, const wire::LeaveGroupRequest& request) {
  const StoredGroupView group(request.group_id);
  if (!ctx.may_access_group(group)) co_return Response{.error_code = ErrorCode::GROUP_AUTHORIZATION_FAILED};
  if (group.id.empty()) co_return Response{.error_code = ErrorCode::INVALID_GROUP_ID};
  const std::vector<MemberIdentity> members = members_of(ctx, request);
  auto decide = [&](GroupMachine& machine, Moment now, Effects& effects) {
    auto& consumers = machine.kind<consumer::ConsumerGroups>();
    if (const auto* found = consumers.find(group.id)) {
      return std::optional(consumer::leave_group(consumers, *found, members, now, effects));
    }
    return machine.groups().leave(group.id, members, now, effects);
  };
  const MetadataImagePtr image = ctx.services().metadata.image();
  const auto left = co_await ctx.services().get<BrokerServices>().groups.execute(image, group.id, decide);
  if (left.error != ErrorCode::NONE) co_return Response{.error_code = left.error};
  // If the group does not exist, all members are unknown.
  const auto codes = left.value.value_or(std::vector<ErrorCode>(members.size(), ErrorCode::UNKNOWN_MEMBER_ID));
  if (ctx.api_version < kFirstWithMembers) co_return Response{.error_code = codes.front()};
  Response response;
  for (std::size_t i = 0; i < members.size(); ++i) {
    auto& member = response.members.emplace_back();
    member.member_id = members[i].member_id;
    member.group_instance_id = members[i].group_instance_id;
    member.error_code = codes[i];
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::leave_group_handler
