#include "server/handlers/steps/serve_share_state.h"
#include "server/request/serve.h"
#include "wire/schema/initialize_share_group_state_request.h"
#include "wire/schema/initialize_share_group_state_response.h"

namespace muir::server::initialize_share_group_state_handler {

// InitializeShareGroupState (API key 83): a group coordinator creates or resets the state of share partitions.  Version
// 0.
Task<wire::InitializeShareGroupStateResponse> handle(RequestContext& ctx,
                                                     const wire::InitializeShareGroupStateRequest& request) {
  return serve_share_state<wire::InitializeShareGroupStateResponse>(ctx, ShareStateOperation::initialize, request);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::initialize_share_group_state_handler
