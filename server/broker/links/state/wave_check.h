#pragma once

#include "server/broker/links/source/link_names.h"
#include "server/broker/links/source/source_cluster.h"
#include "server/metadata/links/link_messages.h"

namespace muir::server {

// Adds a finding for each group and transactional id of the source that the filters of a link separate from one of its
// topics.  It sees only what the link may describe and read.
Task<LinkResult<>> check_wave(SourceCluster& source, const LinkNames& names, std::vector<LinkFinding>& findings);

}  // namespace muir::server
