#pragma once

#include <optional>
#include <string_view>

#include "storage/raft/quorum_state.h"

namespace muir::server {

// Logs the part that this node takes in elections of the metadata quorum, and changes of the voters.  A request for
// pre-votes is repeated while there is no majority, so it is logged once in each epoch.
// Owner: the MetadataQuorum, as its state listener.
class RoleLog {
 public:
  void operator()(const storage::QuorumState& quorum);

 private:
  void log_voters(const storage::QuorumState& quorum);
  void log_role(const storage::QuorumState& quorum);

  std::string_view role_;  // Empty before the first call.
  storage::ElectionState election_;
  std::optional<Epoch> asked_for_votes_in_;
  std::optional<Offset> voters_offset_;
};

}  // namespace muir::server
