#pragma once

#include <cstdint>

#include "server/tenancy/tenant/tenant_session.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::server {

// Short cuts for the usual Produce, which need neither a walk over the schema nor an allocation.  Each has the same
// result as translate_request() or translate_response(), or returns false and leaves the message unchanged.
bool try_to_stored(TenantSession& session, std::int16_t version, wire::ProduceRequest& request);
bool try_to_client(TenantSession& session, std::int16_t version, wire::ProduceResponse& response);

}  // namespace muir::server
