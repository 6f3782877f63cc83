#pragma once

#include <functional>
#include <optional>
#include <string>

#include "server/broker/client/cluster_client.h"
#include "server/metadata/image/metadata_image.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "server/transport/node_clients.h"

namespace muir::server {

// The client of a broker's own cluster.  It uses a partition directly if this broker is the leader.
// Owner: a component on the shard of the dialer, which closes it before the shard stops.
class InternalClient final : public ClusterClient {
 public:
  struct Settings {
    NodeId self;
    std::string listener;                                          // The inter-broker listener.
    std::function<MetadataImagePtr()> image;                       // May return null.
    std::chrono::milliseconds timeout;                             // Limits a request, including the wait for a commit.
    storage::AppendOrigin origin = storage::AppendOrigin::client;  // For appends on this broker.
    std::optional<std::int16_t> produce_version_max;
    bool produces_to_fenced_leader = false;
    bool checks_leader_epoch = false;
  };

  // `replicas` outlives the client.
  InternalClient(HostedReplicas& replicas, const NodeDialer& dialer, Settings settings);

  Leader leader_of(const NamedPartition& partition) const override;
  Task<CallResult<Fetched>> fetch(const NamedPartition& partition, Offset from,
                                  std::chrono::milliseconds wait) override;
  Task<CallResult<Offset>> list_offset(const NamedPartition& partition, std::int64_t timestamp) override;
  Task<CallResult<Offset>> produce(const NamedPartition& partition, MutableByteView batch,
                                   std::chrono::milliseconds commit_timeout) override;

  // These two need a partition that this broker leads.  The first fails with OFFSET_OUT_OF_RANGE unless it ends at
  // `end`.
  Task<CallResult<Offset>> append_at(const NamedPartition& partition, MutableByteView batch, Offset end);
  Task<CallResult<>> raise_log_start(const NamedPartition& partition, Offset start);

  // Fails the requests to other brokers, and all later calls.
  void close();

 private:
  Task<CallResult<ResponseFrame>> send(NodeId leader, MessagePair messages, std::chrono::milliseconds wait) override;
  std::optional<PartitionKey> key_if_led_here(const NamedPartition& partition) const;

  HostedReplicas& replicas_;
  const Settings settings_;
  NodeClients writes_;  // Separate connections, because a request that waits delays those behind it.
  NodeClients waiting_reads_;
  NodeClients reads_;
  bool is_closed_ = false;
};

// Returns the committed batches of a partition that this broker leads, at least one.  On the partition's shard.
Task<Result<ClusterClient::Fetched>> read_own_log(Partition& partition, Offset from, std::uint64_t bytes_max);

}  // namespace muir::server
