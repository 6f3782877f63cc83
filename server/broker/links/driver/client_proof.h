#pragma once

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/driver/switch_facts.h"

namespace muir::server {

// Returns the names of the copies of a link.
std::map<Uuid, CopyNames> names_of_copies(LinkContext& context, const LinkRecord& link);

// Checks what the clients of the proxies use against this cluster: their users, permissions, topics, groups,
// transactional ids and timeouts.  It needs the link and the names in `facts`.
Task<LinkResult<LinkFindings>> prove_clients(LinkContext& context, SourceCluster& source, const SwitchFacts& facts);

}  // namespace muir::server
