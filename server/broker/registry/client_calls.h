#pragma once

#include "server/metadata/calls/link_call.h"
#include "server/request/request_context.h"
#include "server/schemas/registry_call.h"

namespace muir::server {

// Authorizes and serves a call to the registry of the client's tenant, or to that of the cluster.
Task<RegistryReply> serve_registry_call(RequestContext& ctx, const RegistryCall& wanted);

// The same for a private call, from a client or from another broker.
Task<LinkReply> serve_carried_registry_call(RequestContext& ctx, LinkCall carried);

}  // namespace muir::server
