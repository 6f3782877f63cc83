#include "server/handlers/steps/cluster_requests.h"
#include "server/request/serve.h"

namespace muir::server::broker_heartbeat_handler {

// BrokerHeartbeat (API key 63): keeps a broker's registration alive, and requests its fencing or shutdown (KIP-631).
// Versions 0-2; failed directories since 1 (KIP-858), cordoned ones since 2 (KIP-1066).
Task<wire::BrokerHeartbeatResponse> handle(RequestContext& ctx, const wire::BrokerHeartbeatRequest& request) {
  auto response = co_await decide_for_node(ctx, request);
  const bool is_known = response.error_code == wire::ErrorCode::NONE;
  ctx.session().heartbeats_of = is_known && !response.should_shut_down ? NodeId{request.broker_id} : kNoNode;
  ctx.session().heartbeat_epoch = request.broker_epoch;
  co_return response;
}

Api api() { return make_api<handle>(Listeners::controller); }

}  // namespace muir::server::broker_heartbeat_handler
