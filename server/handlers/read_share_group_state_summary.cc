#include "server/handlers/steps/serve_share_state.h"
#include "server/request/serve.h"
#include "wire/schema/read_share_group_state_summary_request.h"
#include "wire/schema/read_share_group_state_summary_response.h"

namespace muir::server::read_share_group_state_summary_handler {

// ReadShareGroupStateSummary (API key 87): returns the start offsets of share partitions.  Versions 0-1; the count of
// finished records since 1 (KIP-1226).
Task<wire::ReadShareGroupStateSummaryResponse> handle(RequestContext& ctx,
                                                      const wire::ReadShareGroupStateSummaryRequest& request) {
  return serve_share_state<wire::ReadShareGroupStateSummaryResponse>(ctx, ShareStateOperation::read_summary, request);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::read_share_group_state_summary_handler
