#pragma once

#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "server/replica/partitions/leader_fetcher.h"
#include "server/transport/node_clients.h"

namespace muir::server {

// Reads from the other replicas of partitions, as a consumer, because followers serve no replicas.  It has connections
// of its own, because a follower's fetch may wait at the leader.
// Owner: the DamageRepairs of a shard.
class OtherReplicas {
 public:
  static constexpr std::chrono::seconds kFetchTimeout{5};

  // `cluster` and `settings` outlive this object.
  OtherReplicas(NodeDialer dialer, const ImageLiveness& cluster, const LeaderFetcher::Settings& settings)
      : clients_(std::move(dialer)), cluster_(cluster), settings_(settings) {}

  // Returns those whose brokers are registered.
  std::vector<NodeId> of(const Partition& partition) const;
  bool is_running(NodeId replica) const { return cluster_.alive_broker_epoch(replica).has_value(); }

  // Returns committed batches, from the one that contains `offset` on.  Logs a failure, and returns none.
  Task<OwnedBytes> fetch(const Partition& partition, NodeId replica, Offset offset);

  // Returns the start or the end of a replica's log, for kEarliestTimestamp or kLatestTimestamp.
  Task<std::optional<Offset>> offset_at(const Partition& partition, NodeId replica, std::int64_t timestamp);

  void close() { clients_.close(); }

 private:
  NodeClients clients_;
  const ImageLiveness& cluster_;
  const LeaderFetcher::Settings& settings_;
};

}  // namespace muir::server
