#pragma once

#include <cstdint>
#include <optional>

#include "server/metadata/calls/link_call.h"
#include "server/metadata/links/link_change.h"

namespace muir::server {

// Decides the verbs that only change the record of a link: alter, pause, resume, switch, cancel, failover, drill and
// end-drill.  Returns no change if the link already does what the verb asks for.  Pure.
LinkResult<std::optional<LinkChange>> decide_link_command(const LinkRecord& link, const LinkCall& call,
                                                          std::int64_t now_ms);

// Returns the change that deletes a link without copies.  Its record stays, because proxies choose their side by it.
LinkChange deletion_of(const LinkRecord& link);

LinkError unknown_link(const LinkRecord& link);
LinkError wrong_phase(const LinkRecord& link, std::string_view verb);

}  // namespace muir::server
