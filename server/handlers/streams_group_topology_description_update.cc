#include "server/broker/services/broker_services.h"
#include "server/config/files/config_text.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/coordinator/streams_group/streams_groups.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/serve.h"
#include "wire/schema/streams_group_topology_description_update_request.h"
#include "wire/schema/streams_group_topology_description_update_response.h"

namespace muir::server::streams_group_topology_description_update_handler {
namespace {

using wire::ErrorCode;
using Request = wire::StreamsGroupTopologyDescriptionUpdateRequest;
using Response = wire::StreamsGroupTopologyDescriptionUpdateResponse;

streams::MaybeRefusal check(RequestContext& ctx, const Request& request) {
  const BrokerConfig& config = ctx.services().config;
  if (!streams::is_protocol_enabled(config, ctx.image())) {
    return ApiError(ErrorCode::UNSUPPORTED_VERSION);
  }
  if (!ctx.may_access_group(StoredGroupView(request.group_id))) {
    return ApiError(ErrorCode::GROUP_AUTHORIZATION_FAILED);
  }
  if (!streams::keeps_topology_descriptions(config)) {
    return ApiError{ErrorCode::UNSUPPORTED_VERSION,
                    "The broker has no streams group topology description plugin configured."};
  }
  if (trim(request.member_id).empty()) return ApiError{ErrorCode::INVALID_REQUEST, "MemberId can't be empty."};
  if (trim(request.group_id).empty()) return ApiError{ErrorCode::INVALID_REQUEST, "GroupId can't be empty."};
  return std::nullopt;
}

}  // namespace

// StreamsGroupTopologyDescriptionUpdate (API key 93): a member sends the description of its topology, when a heartbeat
// has asked for it (KIP-1331).  Version 0.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  streams::MaybeRefusal refusal = check(ctx, request);
  if (!refusal) {
    auto decide = [&request, bytes = ctx.request_bytes](GroupMachine& machine, Moment, Effects& effects) {
      return machine.kind<streams::StreamsGroups>().update_description(request, bytes, effects);
    };
    const MetadataImagePtr image = ctx.services().metadata.image();
    const auto outcome = co_await ctx.services().get<BrokerServices>().groups.execute(image, request.group_id, decide);
    refusal = outcome.error == ErrorCode::NONE ? outcome.value : ApiError(outcome.error);
  }
  Response response;
  if (!refusal) co_return response;
  response.error_code = refusal->code;
  if (refusal->message) response.error_message = ctx.keep(*refusal->message);
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::streams_group_topology_description_update_handler
