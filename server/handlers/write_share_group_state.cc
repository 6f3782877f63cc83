#include "server/handlers/steps/serve_share_state.h"
#include "server/request/serve.h"
#include "wire/schema/write_share_group_state_request.h"
#include "wire/schema/write_share_group_state_response.h"

namespace muir::server::write_share_group_state_handler {

// WriteShareGroupState (API key 85): a leader stores changes of share partitions.  Versions 0-1; the count of finished
// records since 1 (KIP-1226).
Task<wire::WriteShareGroupStateResponse> handle(RequestContext& ctx, const wire::WriteShareGroupStateRequest& request) {
  return serve_share_state<wire::WriteShareGroupStateResponse>(ctx, ShareStateOperation::write, request);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::write_share_group_state_handler
