#pragma once

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/source/source_cluster.h"
#include "server/metadata/links/link_messages.h"

namespace muir::server {

// Finds the records of this cluster that `source`, its promoted destination, does not have.  Changes nothing.
Task<LinkResult<ReversalPlan>> plan_reversal(LinkContext& context, SourceCluster& source, const LinkRecord& link);

}  // namespace muir::server
