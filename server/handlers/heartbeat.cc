#include "server/broker/services/broker_services.h"
#include "server/coordinator/consumer_group/classic_members.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/heartbeat_request.h"
#include "wire/schema/heartbeat_response.h"

namespace muir::server::heartbeat_handler {

using wire::ErrorCode;

// Heartbeat (API key 12): keeps a member of the classic protocol alive.  Versions 0-4; static members since 3
// (KIP-345).
Task<wire::HeartbeatResponse> handle(RequestContext& ctx, const wire::HeartbeatRequest& request) {
  wire::HeartbeatResponse response;
  const StoredGroupView group(request.group_id);
  if (!ctx.may_access_group(group)) {
    response.error_code = ErrorCode::GROUP_AUTHORIZATION_FAILED;
    co_return response;
  }
  if (group.id.empty()) {
    response.error_code = ErrorCode::INVALID_GROUP_ID;
    co_return response;
  }
  auto decide = [&](GroupMachine& machine, Moment now, Effects&) {
    const MemberIdentity member{request.member_id, request.group_instance_id};
    auto& consumers = machine.kind<consumer::ConsumerGroups>();
    if (const auto* mixed = consumers.find(group.id)) {
      return consumer::classic_heartbeat(consumers, *mixed, member, request.generation_id, now);
    }
    return machine.groups().heartbeat(group.id, member, request.generation_id, now);
  };
  const MetadataImagePtr image = ctx.services().metadata.image();
  const auto beat = co_await ctx.services().get<BrokerServices>().groups.execute(image, group.id, decide);
  // While the group is being loaded, its state is unknown, and its members should not leave it.
  const bool is_loading = beat.error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
  response.error_code = beat.error == ErrorCode::NONE ? beat.value : is_loading ? ErrorCode::NONE : beat.error;
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::heartbeat_handler
