#pragma once

#include <string>
#include <vector>

#include "server/broker/links/mirror/mirror_pass.h"

// A danger is a finding that opens access or gives wrong results here.  It prevents a link, its switch and its
// failover until the operator accepts it, but the copying of an existing link goes on.
namespace muir::server {

// The note of a link with the accepted codes, separated by commas.
inline constexpr const char* kAcceptedDangersNote = "accepted";

// Returns the value of kAcceptedDangersNote with `codes` added.  Fails for another code than that of a danger.
LinkResult<std::string> with_accepted_dangers(const LinkRecord& link, const std::vector<std::string>& codes);

// Returns the dangers that the link has not accepted.  It compares what its last pass has noted of the source with this
// cluster as it is now.
std::vector<LinkFinding> open_dangers(LinkContext& context, const LinkRecord& link);

// Called after the ACLs are copied.  Reports the dangers in a check.  Any other pass notes them in the link, so that a
// failover needs no source.
Task<LinkResult<>> find_dangers(MirrorPass& pass);

}  // namespace muir::server
