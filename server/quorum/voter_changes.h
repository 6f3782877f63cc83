#pragma once

#include <string>

#include "server/quorum/metadata_quorum.h"
#include "wire/codec/error_code.h"

// Changes of the voters of the metadata log (KIP-853), one at a time.  Called on the controller's shard of the leader.
namespace muir::server {

// What the client is told.
struct VoterChange {
  wire::ErrorCode error = wire::ErrorCode::NONE;
  std::string message;  // Empty: none.
};

// Makes an observer a voter as soon as it has caught up.  Returns when the change is committed, or appended if not
// `ack_when_committed`, or with REQUEST_TIMED_OUT after `deadline`.
Task<VoterChange> add_voter(MetadataQuorum& quorum, storage::Voter voter, Instant deadline, bool ack_when_committed);

// Makes a voter an observer.  A leader that removes itself resigns afterwards.
Task<VoterChange> remove_voter(MetadataQuorum& quorum, storage::ReplicaKey replica);

// Changes the endpoints of a voter.  At kraft.version 0 they are kept in memory, for an upgrade.
Task<VoterChange> update_voter(MetadataQuorum& quorum, storage::Voter voter);

}  // namespace muir::server
