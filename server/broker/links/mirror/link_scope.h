#pragma once

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/source/source_cluster.h"

namespace muir::server {

// Sets `prefix`, `source_prefix` and `source_cluster_id` of a link from its name and settings.  Unless `is_dry`, it
// creates a tenant that moves.  Fails if the source is this cluster, or if the scope overlaps that of another link.
Task<LinkResult<>> prepare_scope(LinkContext& context, SourceCluster& source, LinkRecord& link, bool is_dry);

// Fails with a final error if the link reaches a Muir with tenants as its operator.  Their records would be copied
// without their encryption, limits and users.  The source has been refreshed.
Task<LinkResult<>> check_no_source_tenants(SourceCluster& source);

}  // namespace muir::server
