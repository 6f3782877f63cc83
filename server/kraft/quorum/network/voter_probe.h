#pragma once

#include <chrono>

#include "server/kraft/quorum/metadata_quorum.h"
#include "server/transport/node_dialer.h"

namespace muir::server {

// Returns a probe that connects to a controller as the leader will once it is a voter, with TLS and SASL, and asks for
// its API versions.  Each probe has a connection of its own.  `timeout` applies to the request.  On the dialer's shard.
VoterProbe make_voter_probe(NodeDialer dialer, std::chrono::milliseconds timeout);

// Returns whether a process at `endpoint` accepts requests for this node id and directory id.  Changes nothing there.
Task<bool> is_running_at(NodeDialer dialer, storage::Endpoint endpoint, storage::ReplicaKey voter,
                         std::string cluster_id, std::chrono::milliseconds timeout);

}  // namespace muir::server
