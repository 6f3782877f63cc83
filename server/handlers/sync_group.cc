#include "server/broker/services/broker_services.h"
#include "server/coordinator/consumer_group/classic_members.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/sync_group_request.h"
#include "wire/schema/sync_group_response.h"

namespace muir::server::sync_group_handler {
namespace {

using wire::ErrorCode;
using Response = wire::SyncGroupResponse;

constexpr std::int16_t kFirstWithProtocol = 5;  // KIP-559.

std::optional<std::string> owned(std::optional<std::string_view> text) {
  if (!text) return std::nullopt;
  return std::string(*text);
}

SyncCommand command_of(const wire::SyncGroupRequest& request) {
  SyncCommand command{.group_id = std::string(request.group_id),
                      .member_id = std::string(request.member_id),
                      .group_instance_id = owned(request.group_instance_id),
                      .generation_id = request.generation_id,
                      .protocol_type = owned(request.protocol_type),
                      .protocol_name = owned(request.protocol_name),
                      .assignments = {}};
  for (const auto& assigned : request.assignments) {
    command.assignments.insert_or_assign(std::string(assigned.member_id), share(assigned.assignment));
  }
  return command;
}

}  // namespace

// SyncGroup (API key 14): takes the assignment from the leader, and returns to each member its part.  Versions 0-5.
Task<Response> handle(RequestContext& ctx, const wire::SyncGroupRequest& request) {
  const bool lacks_protocol = !request.protocol_type || !request.protocol_name;
  if (ctx.api_version >= kFirstWithProtocol && lacks_protocol) {
    co_return Response{.error_code = ErrorCode::INCONSISTENT_GROUP_PROTOCOL};
  }
  const StoredGroupView group(request.group_id);
  if (!ctx.may_access_group(group)) co_return Response{.error_code = ErrorCode::GROUP_AUTHORIZATION_FAILED};
  if (group.id.empty()) co_return Response{.error_code = ErrorCode::INVALID_GROUP_ID};
  SyncCommand command = command_of(request);
  auto decide = [&command](GroupMachine& machine, SyncReply reply, Moment now, Effects& effects) {
    auto& consumers = machine.kind<consumer::ConsumerGroups>();
    if (const auto* mixed = consumers.find(command.group_id)) {
      return consumer::sync_group(consumers, *mixed, command, std::move(reply), now, effects);
    }
    machine.groups().sync(std::move(command), std::move(reply), effects);
  };
  const MetadataImagePtr image = ctx.services().metadata.image();
  auto synced =
      co_await ctx.services().get<BrokerServices>().groups.execute_and_wait<SyncResult>(image, group.id, decide);
  if (synced.error != ErrorCode::NONE) co_return Response{.error_code = synced.error};
  const auto result = std::make_shared<SyncResult>(std::move(synced.value));
  ctx.keep_alive(result);
  Response response;
  response.error_code = result->error;
  response.protocol_type = result->protocol_type;
  response.protocol_name = result->protocol_name;
  response.assignment = *result->assignment;
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::sync_group_handler
