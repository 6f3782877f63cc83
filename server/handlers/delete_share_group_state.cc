#include "server/handlers/steps/serve_share_state.h"
#include "server/request/serve.h"
#include "wire/schema/delete_share_group_state_request.h"
#include "wire/schema/delete_share_group_state_response.h"

namespace muir::server::delete_share_group_state_handler {

// DeleteShareGroupState (API key 86): a group coordinator deletes the state of share partitions.  Version 0.
Task<wire::DeleteShareGroupStateResponse> handle(RequestContext& ctx,
                                                 const wire::DeleteShareGroupStateRequest& request) {
  return serve_share_state<wire::DeleteShareGroupStateResponse>(ctx, ShareStateOperation::remove, request);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::delete_share_group_state_handler
