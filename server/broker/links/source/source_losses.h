#pragma once

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/source/source_cluster.h"

namespace muir::server {

// Fails if the source may have returned empty, or, for a standby, with older data.  What it lacks then proves no
// deletion.  The layout of `source` has all topics.
Task<LinkResult<>> check_source_is_whole(LinkContext& context, SourceCluster& source, const LinkRecord& link);

}  // namespace muir::server
