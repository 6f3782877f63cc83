#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/client/connection/cluster_layout.h"

// Decides which replicas and leaders move, without I/O: docs/operate/balancing.md.
namespace muir::server::balancer {

using BrokerId = std::int32_t;
using operations::PartitionKey;

// A broker that is running and not fenced.
struct BrokerLoad {
  std::string rack;     // Brokers without a rack count as one rack.
  bool is_open = true;  // It has a log directory that is online and not cordoned.  Otherwise it keeps what it has.
  std::optional<std::int64_t> room_bytes;  // What its disk may still take; negative if it is too full.  None: unknown.
};

struct PartitionLoad {
  std::vector<BrokerId> replicas;  // The preferred leader is first.  During a reassignment: its target.
  BrokerId leader = -1;
  std::int64_t size_bytes = 0;  // Of the largest replica.
  bool is_movable = true;       // All replicas are in sync, and none is being moved.
  bool is_replaceable = true;   // It has a leader, and none of its replicas is being moved.
};

struct ClusterLoad {
  std::map<BrokerId, BrokerLoad> brokers;
  std::map<PartitionKey, PartitionLoad> partitions;
};

// How far a broker may be from the mean before anything moves.
struct Tolerance {
  std::int32_t percent = 10;          // For bytes and for leaders.
  std::int64_t bytes_min = 64 << 20;  // A smaller difference in bytes is always tolerated.
};

// The change of one partition.  If `to` equals `from`, only the preferred leader is elected.
struct Move {
  PartitionKey partition;
  std::vector<BrokerId> from;
  std::vector<BrokerId> to;
  BrokerId leader = -1;  // Before the move.  Afterwards it is the first of `to`.
  std::int64_t size_bytes = 0;
  bool is_removal = false;  // It empties a broker, so not all replicas have to be in sync.

  std::vector<BrokerId> added() const;  // The brokers that have to copy the partition.
  std::int64_t copied_bytes() const { return size_bytes * std::ssize(added()); }
  bool operator==(const Move&) const = default;
};

using Plan = std::vector<Move>;  // Sorted by partition, with at most one move for each.

// Returns the moves that even out bytes and leaders among the open brokers.  No move changes the number of replicas or
// spreads them worse over racks, and no broker gains more than its room.  The same load gives the same plan, and the
// load after a plan gives an empty one.
Plan plan_balance(const ClusterLoad& load, const Tolerance& tolerance);

// Returns the load after the moves of `plan`.
ClusterLoad after_plan(ClusterLoad load, const Plan& plan);

struct BrokerTotals {
  std::int64_t bytes = 0;
  std::int64_t replicas = 0;
  std::int64_t leaders = 0;
};

// Returns the totals of each of `load.brokers`.
std::map<BrokerId, BrokerTotals> totals_of(const ClusterLoad& load);

}  // namespace muir::server::balancer
