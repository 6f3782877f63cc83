#pragma once

#include <set>

#include "server/metadata/calls/link_call.h"
#include "server/request/request_context.h"

namespace muir::server {

// Serves a client's call of the kind `undo`, and checks its permissions on topics.
Task<LinkReply> serve_deletion_call(RequestContext& ctx, LinkCall wanted);

// Called before a request of this API changes the access of a tenant.  The controller does not know a tenant's ACLs, so
// this notes who may read its deleted topics so far.
Task<void> prepare_to_change_access(RequestContext& ctx, std::string tenant_name, wire::ApiKey api);

// Returns when the replicas keep the records that these topics lose, or false if that has failed for now.
Task<bool> prepare_to_delete_records(RequestContext& ctx, std::set<Uuid> topics);

}  // namespace muir::server
