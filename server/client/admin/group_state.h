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

// The first offsets and the high watermarks of partitions.
struct LogRanges {
  PartitionOffsets starts, ends;

  static LogRanges read(ClusterConnection& cluster, const ClusterLayout& layout, std::vector<PartitionKey> partitions);
};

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

  std::set<std::string> topics() const;  // Those with an offset or an assignment.
  // Adds a position without an offset for each other partition of these topics.
  void add_other_partitions(const ClusterLayout& layout);
  // Returns how many offsets of the log follow the position, which are all if it has no offset.  -1 if it is not known.
  std::int64_t lag_of(const PartitionKey& key, const LogRanges& logs) const;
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
