#pragma once

#include <vector>

#include "storage/raft/action.h"

namespace muir::server {

// Sends the requests of a MetadataQuorum to other replicas.  It never calls back within a call: each request ends later
// with one call of MetadataQuorum::responded() or request_failed(), a snapshot with one of snapshot_arrived() or
// snapshot_failed().
// Owner: the controller's thread.
class QuorumNetwork {
 public:
  virtual ~QuorumNetwork() = default;

  // `endpoints`: where the replica listens; empty for a bootstrap server, which request.to numbers.
  virtual void send(storage::SendRequest request, std::vector<storage::Endpoint> endpoints) = 0;
  virtual void fetch_snapshot(storage::FetchSnapshot request, std::vector<storage::Endpoint> endpoints,
                              Epoch epoch) = 0;
};

}  // namespace muir::server
