#pragma once

#include "server/request/api_table.h"

namespace muir::server {

// Serves a request by forwarding it to the client's upstream broker (ADR 111).  The steps are: decode, translate to
// stored names, restrict, forward, rewrite addresses, complete, translate to the client's names, apply quotas, encode.
// A message that no step has to change is not decoded, or its original bytes are sent.
// A Produce is sent before this returns, so that the next one can follow while the broker waits for its replicas.
Task<Result<PendingResponse>> begin_forwarding(RequestContext& ctx, ByteView body);

}  // namespace muir::server
