#pragma once

#include <vector>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/source/source_cluster.h"
#include "server/metadata/links/link_messages.h"

namespace muir::server {

// Returns what the members of groups and transactional producers will notice at a switch.  There is nothing if the link
// can read the source's internal topics.
Task<std::vector<LinkFinding>> check_state(LinkContext& context, SourceCluster& source, LinkRecord link);

}  // namespace muir::server
