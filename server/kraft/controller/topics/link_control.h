#pragma once

#include "server/kraft/controller/state/decide_context.h"
#include "server/kraft/controller/state/decision.h"
#include "server/metadata/calls/link_call.h"

namespace muir::server {

// The verb `change` of links: turns a LinkChange into one atomic batch, and responds with a LinkChangeOutcome.  The
// caller has checked that a broker sends it.
Decision<wire::IncrementalAlterConfigsResponse> decide_link_change(const DecideContext& context,
                                                                   const wire::IncrementalAlterConfigsRequest& request);

}  // namespace muir::server
