#pragma once

#include <vector>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/source/source_cluster.h"
#include "server/metadata/links/link_messages.h"

namespace muir::server {

// Lists what a link cannot copy, and the permissions that it lacks.  It changes nothing.  `link` has its scope.
Task<std::vector<LinkFinding>> check_source(LinkContext& context, SourceCluster& source, LinkRecord link);

}  // namespace muir::server
