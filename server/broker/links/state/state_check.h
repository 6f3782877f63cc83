#pragma once

#include <vector>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/source/link_names.h"
#include "server/broker/links/source/source_cluster.h"
#include "server/metadata/links/link_messages.h"

namespace muir::server {

// Returns what the members of groups and transactional producers will notice at a switch.  There is nothing if the link
// can read the source's internal topics.
Task<std::vector<LinkFinding>> check_state(LinkContext& context, SourceCluster& source, LinkRecord link);

// Adds a finding for each group and transactional id of the source that the filters of a link separate from one of its
// topics.  It sees only what the link may describe and read.
Task<LinkResult<>> check_wave(SourceCluster& source, const LinkNames& names, std::vector<LinkFinding>& findings);

}  // namespace muir::server
