#pragma once

#include <chrono>
#include <string>

#include "server/kraft/quorum/metadata_quorum.h"
#include "wire/codec/error_code.h"

// Changes of the voters of the metadata log (KIP-853), with Apache Kafka's checks in its order.  A change begins only
// after the leader has committed a record of its epoch, and the change before it.  Called on the controller's shard.
namespace muir::server {

// What the client is told.
struct VoterChange {
  wire::ErrorCode error = wire::ErrorCode::NONE;
  std::string message;  // Empty: none.
};

// What the leader's configuration says about changes.
struct VoterRules {
  std::string listener_name;                   // The first of controller.listener.names.  Every voter needs it.
  std::chrono::milliseconds commit_timeout{};  // controller.quorum.request.timeout.ms
};

// Makes an observer a voter if the leader can reach it, as soon as it has caught up.  Returns when the change is
// committed, or appended if not `ack_when_committed`.  It waits for the observer until `deadline`.  After
// REQUEST_TIMED_OUT for the commit, the change may still take effect.
Task<VoterChange> add_voter(MetadataQuorum& quorum, VoterRules rules, storage::Voter voter, Instant deadline,
                            bool ack_when_committed);

// Makes a voter an observer.  A leader that removes itself resigns afterwards.
Task<VoterChange> remove_voter(MetadataQuorum& quorum, VoterRules rules, storage::ReplicaKey replica);

// Changes the endpoints and versions of a voter that follows the leader of `epoch`.  Does not wait for the commit: the
// voter may be needed for it, and one of Apache Kafka does not fetch meanwhile.  At kraft.version 0 they are kept in
// memory, for an upgrade.
VoterChange update_voter(MetadataQuorum& quorum, const VoterRules& rules, storage::Voter voter, Epoch epoch);

}  // namespace muir::server
