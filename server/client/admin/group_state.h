#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/client/connection/cluster_connection.h"
#include "server/client/connection/cluster_layout.h"

namespace muir::server::operations {

// What the coordinator knows about a group of any type.
struct GroupState {
  struct Member {
    std::string id;
    std::optional<std::string> instance_id;
    std::string client_id;
    std::string host;
    std::set<PartitionKey> assignment;
  };

  struct Position {
    std::int64_t offset = -1;  // The committed offset, or the start offset of a share group.
    std::int64_t lag = -1;     // Only the coordinators of share groups report it.
  };

  std::string coordinator;  // Its address.
  std::int32_t coordinator_id = -1;
  std::string type;  // classic, consumer, share or streams; empty if the group does not exist.
  std::string state;
  std::string protocol_type;
  std::string assignor;
  std::vector<Member> members;
  std::map<PartitionKey, Position> positions;

  bool exists() const { return !type.empty(); }
  bool is_share_group() const { return type == "share"; }

  // Returns the topics in which the group has an offset or an assignment.
  std::set<std::string> topics() const;
};

// Returns a state with only the coordinator.  Makes one attempt; see ClusterConnection::retry().
OperationResult<GroupState> find_coordinator(ClusterConnection& cluster, const std::string& group_id);

// Reads the members and the offsets of a group.  Makes one attempt.
OperationResult<GroupState> read_group(ClusterConnection& cluster, const std::string& group_id);

using GroupStates = std::map<std::string, GroupState, std::less<>>;

// Reads the members and the offsets of groups of one coordinator, with few requests.  Each state must have its type and
// its coordinator.  A group that cannot be read is removed, with a reason in `errors`.
OperationResult<> read_groups(ClusterConnection& cluster, GroupStates& groups, std::vector<OperationError>& errors);

// Sets the committed offsets, or the start offsets, of a group without members.  Makes one attempt.
OperationResult<> write_offsets(ClusterConnection& cluster, const std::string& group_id, const GroupState& group,
                                const std::map<PartitionKey, std::int64_t>& offsets);

}  // namespace muir::server::operations
