#pragma once

#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "server/replica/following/leader_fetcher.h"
#include "server/transport/node_clients.h"

namespace muir::server {

// Reads from the other replicas of partitions, as a consumer, because followers serve no replicas.  It has connections
// of its own, because a follower's fetch may wait at the leader.
// Owner: the DamageRepairs of a shard.
class OtherReplicas {
 public:
  static constexpr std::chrono::seconds kFetchTimeout{5};

  struct Fetched {
    wire::ErrorCode error = wire::ErrorCode::NETWORK_EXCEPTION;
    OwnedBytes batches;
    Offset start;  // The start of that log, or the end of its gap at the requested offset.
    Offset high_watermark;
  };

  // `cluster` and `settings` outlive this object.
  OtherReplicas(NodeDialer dialer, const ImageLiveness& cluster, const LeaderFetcher::Settings& settings)
      : clients_(std::move(dialer)), cluster_(cluster), settings_(settings) {}

  // Returns those whose brokers are registered.
  std::vector<NodeId> of(const Partition& partition) const;
  NodeId self() const { return settings_.self; }
  bool is_running(NodeId replica) const { return cluster_.alive_broker_epoch(replica).has_value(); }

  // Returns batches from the one that contains `offset` on.  Logs a failure.
  Task<Fetched> fetch(const Partition& partition, NodeId replica, Offset offset);
  // Reads the records of a replica from `offset` to the end of the own log.  Returns false if it does not respond, or
  // has damage or a gap there.
  Task<bool> has_intact_records(const Partition& partition, NodeId replica, Offset offset);
  // Returns false if only the settings of this broker make the topic compacted, unless the leader confirms that.
  Task<bool> agree_on_compaction(const Partition& partition);

  // Returns the start or the end of a replica's log, for kEarliestTimestamp or kLatestTimestamp.
  Task<std::optional<Offset>> offset_at(const Partition& partition, NodeId replica, std::int64_t timestamp);

  void close() { clients_.close(); }

 private:
  NodeClients clients_;
  const ImageLiveness& cluster_;
  const LeaderFetcher::Settings& settings_;
};

}  // namespace muir::server
