#include "server/handlers/steps/serve_share_state.h"
#include "server/request/serve.h"
#include "wire/schema/read_share_group_state_request.h"
#include "wire/schema/read_share_group_state_response.h"

namespace muir::server::read_share_group_state_handler {

// ReadShareGroupState (API key 84): a leader loads the state of share partitions, and fences earlier leaders.  Version
// 0.
Task<wire::ReadShareGroupStateResponse> handle(RequestContext& ctx, const wire::ReadShareGroupStateRequest& request) {
  return serve_share_state<wire::ReadShareGroupStateResponse>(ctx, ShareStateOperation::read, request);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::read_share_group_state_handler
