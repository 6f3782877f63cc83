#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/response_list.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/describe_groups_request.h"
#include "wire/schema/describe_groups_response.h"

namespace muir::server::describe_groups_handler {
namespace {

using wire::ErrorCode;
using Described = wire::DescribeGroupsResponse::DescribedGroup;

constexpr std::int16_t kFirstWithGroupIdNotFound = 6;  // KIP-1043.

void fill(RequestContext& ctx, GroupDescription described, Described& group) {
  const auto description = std::make_shared<GroupDescription>(std::move(described));
  ctx.keep_alive(description);
  group.group_state = description->state;
  group.protocol_type = description->protocol_type;
  group.protocol_data = description->protocol_data;
  for (const auto& member : description->members) {
    auto& shown = group.members.emplace_back();
    shown.member_id = member.member_id;
    shown.group_instance_id = member.group_instance_id;
    shown.client_id = member.client_id;
    shown.client_host = member.client_host;
    shown.member_metadata = *member.metadata;
    shown.member_assignment = *member.assignment;
  }
}

// The state of a missing group, or of a group of another type, is Dead.  Newer versions also return GROUP_ID_NOT_FOUND.
void fill_missing(RequestContext& ctx, StoredGroupView id, bool has_other_type, Described& group) {
  group.group_state = "Dead";
  if (ctx.api_version < kFirstWithGroupIdNotFound) return;
  group.error_code = ErrorCode::GROUP_ID_NOT_FOUND;
  group.error_message =
      ctx.keep("Group " + std::string(id.id) + (has_other_type ? " is not a classic group." : " not found."));
}

Task<Described> describe(RequestContext& ctx, std::string_view group_id) {
  const StoredGroupView id(group_id);
  Described group;
  group.group_id = id.id;
  bool has_other_type = false;
  auto query = [&](const GroupMachine& machine) {
    has_other_type = machine.kind_of(id.id) != nullptr;
    return machine.describe(id.id);
  };
  const MetadataImagePtr image = ctx.services().metadata.image();
  auto found = co_await ctx.services().get<BrokerServices>().groups.read(image, id.id, query);
  if (found.error != ErrorCode::NONE) {
    group.error_code = found.error;
  } else if (found.value) {
    fill(ctx, std::move(*found.value), group);
  } else {
    fill_missing(ctx, id, has_other_type, group);
  }
  co_return group;
}

}  // namespace

// DescribeGroups (API key 15): returns the state, members and assignments of classic groups.  Versions 0-6.
Task<wire::DescribeGroupsResponse> handle(RequestContext& ctx, const wire::DescribeGroupsRequest& request) {
  return describe_groups<wire::DescribeGroupsResponse>(ctx, request, request.groups, GroupDescribing(), describe);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::describe_groups_handler
